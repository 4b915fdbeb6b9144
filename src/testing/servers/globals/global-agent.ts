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

const agents = new WeakMap<VirtualProcess, FullAgent>();

export function replaceGlobalAgent(globals: ReplacedProperties): void {
  const shared = http.globalAgent as FullAgent;
  const before = shared.addRequest.bind(shared);
  globals.replace(shared, 'addRequest', (request: ClientRequest, options: object) => {
    const agent = ownAgent();
    return agent === undefined ? before(request, options) : agent.addRequest(request, options);
  });
  for (const key of pools) {
    const pool = shared[key];
    globals.replaceGetter(shared, key, () => ownAgent()?.[key] ?? pool);
  }
}

/** Returns the agent that holds the caller's connections, or `undefined` if those are real. */
function ownAgent(): FullAgent | undefined {
  const process = currentProcess();
  if (process?.world.tcp === undefined) return undefined;
  const agent = agents.get(process) ?? createAgent();
  agents.set(process, agent);
  return agent;
}

function createAgent(): FullAgent {
  const agent = new http.Agent() as FullAgent;
  for (const key of settings) {
    const own: unknown = Reflect.get(agent, key);
    // A proxy package may have put an agent there that lacks some settings.
    const get = (): unknown => Reflect.get(http.globalAgent, key) ?? own;
    Object.defineProperty(agent, key, { get });
  }
  return agent;
}
