/** Runs `folkmoot agent` in this process. */

import { processHost } from './agent-host.ts';
import type { AgentHost } from './agent-host.ts';
import { parseAgentFlags } from './config/agent-flags.ts';
import type { HearSignals } from './process-signals.ts';
import { runAgent } from './run-agent.ts';
import { systemParts } from './system-parts.ts';

export function runAgentHere(
  args: readonly string[],
  given: Pick<AgentHost, 'pool'>,
  hear: HearSignals,
): Promise<number> {
  return runAgent(parseAgentFlags(args), processHost({ ...given, parts: systemParts }, hear));
}
