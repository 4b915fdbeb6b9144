/** What the constructor of an agent needs, also when Node calls it without arguments. */

import type { Agent, AgentOptions } from 'node:http';

import type { ServiceReader } from '../client-options.ts';
import { nodeOptionsOf, resolveAgentOptions } from './agent-options.ts';
import type { ResolvedAgentOptions, ServiceSocketOptions } from './agent-options.ts';

export interface AgentSetup {
  readonly registry: ServiceReader;
  readonly resolved: ResolvedAgentOptions;
}

/** The same defaults as in Node's global agent. Without `timeout`, Node would ignore a server's `Keep-Alive` header. */
const agentDefaults: AgentOptions = { keepAlive: true, timeout: 5_000 };

/**
 * For a request with `agent: false`, Node calls `new globalAgent.constructor()`. That agent takes the registry and
 * Folkmoot's options from `global`. Its other options are those of `new Agent()`, so it keeps no connection.
 *
 * @throws FolkmootError `ERR_OPTION` for an option that is not valid.
 */
export function setUpAgent<Options extends ServiceSocketOptions & AgentOptions>(
  registry: ServiceReader,
  given: Options,
  globalAgent: Agent,
  global: AgentSetup | undefined,
): [setup: AgentSetup, nodeOptions: Options] {
  if (registry === undefined && global !== undefined)
    return [global, nodeOptionsOf(given, global.resolved)];
  const resolved = resolveAgentOptions(given);
  // Other hosts keep the proxy that `NODE_USE_ENV_PROXY` or `http.setGlobalProxyFromEnv` has given the global agent.
  const { proxyEnv } = (globalAgent as { readonly options?: AgentOptions }).options ?? {};
  return [
    { registry, resolved },
    nodeOptionsOf({ ...agentDefaults, proxyEnv, ...given }, resolved),
  ];
}
