/** All servers share the object `http.globalAgent`, and so its settings. Each process has its own connections. */

import http from 'node:http';
import type { Agent, ClientRequest } from 'node:http';

import { currentProcess } from '../process/virtual-process.ts';
import type { VirtualProcess } from '../process/virtual-process.ts';
import type { ReplacedProperties } from './replaced-properties.ts';

/** Node calls `addRequest` for each request. Node's type declarations omit it. */
type FullAgent = Agent & { addRequest(request: ClientRequest, options: object): void };

const settings = [
  'options',
  'keepAlive',
  'keepAliveMsecs',
  'maxSockets',
  'maxFreeSockets',
  'maxTotalSockets',
  'scheduling',
] as const;

/** `destroy` of the agent finds the connections here too. */
const pools = ['sockets', 'freeSockets', 'requests'] as const;

/** A program can replace the global agent, and go on using the earlier one. */
const agents = new WeakMap<Agent, WeakMap<VirtualProcess, FullAgent>>();

export function replaceGlobalAgent(globals: ReplacedProperties): void {
  const shared = http.globalAgent as FullAgent;
  const before = shared.addRequest.bind(shared);
  globals.replace(shared, 'addRequest', (request: ClientRequest, options: object) => {
    const agent = ownAgent(shared);
    return agent === undefined ? before(request, options) : agent.addRequest(request, options);
  });
  for (const key of pools) {
    const pool = shared[key];
    globals.replaceGetter(shared, key, () => ownAgent(shared)?.[key] ?? pool);
  }
}

/** Returns the agent that holds the caller's connections, or `undefined` if those are real. */
function ownAgent(shared: Agent): FullAgent | undefined {
  const process = currentProcess();
  if (process?.world.tcp === undefined) return undefined;
  const byProcess = agents.get(shared) ?? new WeakMap<VirtualProcess, FullAgent>();
  const agent = byProcess.get(process) ?? createAgent(shared);
  agents.set(shared, byProcess.set(process, agent));
  return agent;
}

function createAgent(shared: Agent): FullAgent {
  const agent = new http.Agent() as FullAgent;
  for (const key of settings) {
    const own: unknown = Reflect.get(agent, key);
    // A proxy package may have put an agent there that lacks some settings.
    const get = (): unknown => Reflect.get(shared, key) ?? own;
    Object.defineProperty(agent, key, { get });
  }
  return agent;
}
