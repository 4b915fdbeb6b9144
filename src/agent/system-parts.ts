/** The real implementations of an agent's parts. Tests use fakes instead. */

import { nodeExtensions } from '../ports/rpc/extensions/node-extensions.ts';
import type { AgentParts } from './agent-parts.ts';
import { openEventHandlers } from './handlers/event-handlers.ts';
import { openAgentLog } from './log/agent-log.ts';
import { openMetrics } from './metrics/open-metrics.ts';

export const systemParts: AgentParts = {
  openLog: (options) => openAgentLog(options),
  openHandlers: (options) => openEventHandlers(options),
  openMetrics: (options) => openMetrics(options),
  openMdns: async (options) => (await import('../seeds/mdns/mdns.ts')).openMdns(options),
  rpcExtensions: (context) => nodeExtensions({ ...context, isAgent: true }),
};
