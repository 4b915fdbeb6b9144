/** Runs `folkmoot agent` in this process. */

import { nodeExtensions } from '../ports/rpc/extensions/node-extensions.ts';
import { processHost } from './agent-host.ts';
import type { AgentHost } from './agent-host.ts';
import type { AgentParts } from './agent-parts.ts';
import { parseAgentFlags } from './config/agent-flags.ts';
import { openEventHandlers } from './handlers/event-handlers.ts';
import { openAgentLog } from './log/agent-log.ts';
import { openMetrics } from './metrics/open-metrics.ts';
import type { HearSignals } from './process-signals.ts';
import { runAgent } from './run-agent.ts';

export function runAgentHere(
  args: readonly string[],
  given: Pick<AgentHost, 'pool' | 'notifySocket'>,
  hear: HearSignals,
): Promise<number> {
  return runAgent(parseAgentFlags(args), processHost({ ...given, parts: systemParts }, hear));
}

/** The real implementations of an agent's parts. Tests use fakes instead. */
const systemParts: AgentParts = {
  openLog: (options) => openAgentLog(options),
  openHandlers: (options) => openEventHandlers(options),
  openMetrics: (options) => openMetrics(options),
  openMdns: async (options) => (await import('../seeds/mdns/mdns.ts')).openMdns(options),
  rpcExtensions: (context) => nodeExtensions({ ...context, isAgent: true }),
};
