/** Runs `folkmoot agent` in this process. */

import { processHost } from './agent-host.ts';
import type { AgentHost } from './agent-host.ts';
import { parseAgentFlags } from './config/agent-flags.ts';
import { runAgent } from './run-agent.ts';
import { systemParts } from './system-parts.ts';

export function runAgentHere(
  args: readonly string[],
  given: Pick<AgentHost, 'out' | 'err' | 'pool'>,
): Promise<number> {
  return runAgent(parseAgentFlags(args), processHost({ ...given, parts: systemParts }));
}
