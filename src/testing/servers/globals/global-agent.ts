/**
 * Gives each process its own `http.globalAgent`. Modules may have stored that object, so it stays the same for all, and
 * passes each use on to an agent of the calling process.
 */

import http from 'node:http';
import type { Agent, AgentOptions, ClientRequest } from 'node:http';

import { currentProcess, outsideProcesses } from '../process/virtual-process.ts';
import type { VirtualProcess } from '../process/virtual-process.ts';
import { httpAgents } from './patchable-modules.ts';
import type { ReplacedProperties } from './replaced-properties.ts';

/** Node calls `addRequest` for each request. Node's type declarations omit it. */
type FullAgent = Agent & { addRequest(request: ClientRequest, options: object): void };

const settings = [
  'options',
  'defaultPort',
  'keepAlive',
  'keepAliveMsecs',
  'agentKeepAliveTimeoutBuffer',
  'maxSockets',
  'maxFreeSockets',
  'maxTotalSockets',
  'scheduling',
] as const;

/** `destroy` of the agent finds the connections here too. */
const pools = ['sockets', 'freeSockets', 'requests'] as const;

/** A test can replace the global agent, and go on using the earlier one. */
const agents = new WeakMap<Agent, WeakMap<VirtualProcess, FullAgent>>();

/** What a process has assigned to `http.globalAgent`. */
const assigned = new WeakMap<VirtualProcess, { globalAgent: Agent }>();

export function replaceGlobalAgent(globals: ReplacedProperties): void {
  const shared = http.globalAgent as FullAgent;
  const before = shared.addRequest.bind(shared);
  globals.replace(shared, 'addRequest', (request: ClientRequest, options: object) => {
    const agent = ownAgent(shared);
    return agent === undefined ? before(request, options) : agent.addRequest(request, options);
  });
  // The copy of a process has no proxy. Without this, a request to a peer would be written for the machine's proxy.
  const proxy = Object.getOwnPropertySymbols(shared).filter(
    ({ description }) => description === 'kProxyConfig',
  );
  for (const key of [...settings, ...pools, ...proxy])
    globals.redirect(shared, key, () => ownAgent(shared));
  globals.redirect(httpAgents, 'globalAgent', () => {
    const process = currentProcess();
    if (process?.world.tcp === undefined) return undefined;
    if (!assigned.has(process)) assigned.set(process, { globalAgent: shared });
    return assigned.get(process);
  });
}

/** Returns the agent that holds the caller's settings and connections, or `undefined` if those are real. */
function ownAgent(shared: Agent): FullAgent | undefined {
  const process = currentProcess();
  if (process?.world.tcp === undefined) return undefined;
  const byProcess = agents.getOrInsertComputed(shared, () => new WeakMap());
  return byProcess.getOrInsertComputed(process, () => outsideProcesses(() => copyOf(shared)));
}

/** A process begins with what the test and the imported modules have set. */
function copyOf(shared: Agent): FullAgent {
  const agent = new http.Agent() as FullAgent;
  for (const key of settings) {
    const value: unknown = Reflect.get(shared, key);
    // A proxy package may have put an agent there that lacks some settings.
    if (value !== undefined) Reflect.set(agent, key, value);
  }
  // A `RegistryAgent` would take the machine's proxy from these options.
  const { proxyEnv: _proxyEnv, ...options } = Reflect.get(agent, 'options') as AgentOptions;
  Reflect.set(agent, 'options', options);
  return agent;
}
