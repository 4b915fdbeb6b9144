/**
 * Gives each simulated process its own HTTP connections and timeouts. Node's global agent, the global `fetch` and the
 * package undici keep those in module variables, which all simulated processes would share.
 */

import { Buffer } from 'node:buffer';
import { Agent, request } from 'node:http';
import type { ClientRequest, IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { pipeline } from 'node:stream';

import { currentProcess } from './virtual-process.ts';
import type { VirtualProcess } from './virtual-process.ts';
import { virtualTimer } from './virtual-timer.ts';

/** The method that Node calls for each request. Node's type declarations omit it. */
export interface RequestTaker {
  addRequest(this: void, request: ClientRequest, options: object): void;
}

/** The part of `undici/lib/util/timers.js` that undici uses for its timeouts. */
export interface UndiciTimers {
  setFastTimeout(this: void, call: (arg: unknown) => void, ms: number, arg: unknown): unknown;
  clearFastTimeout(this: void, timer: unknown): void;
}

/** What `fetch` passes to a dispatcher. */
interface FetchRequest {
  readonly origin: string;
  readonly path: string;
  readonly method: string;
  readonly headers: OutgoingHttpHeaders;
  readonly body: AsyncIterable<Uint8Array> | null;
}

interface FetchHandler {
  onConnect(abort: (reason: Error) => void): void;
  onHeaders(status: number, headers: Buffer[], resume: () => void, statusText: string): unknown;
  onData(chunk: Buffer): boolean | undefined;
  onComplete(trailers: Buffer[]): void;
  onError(error: Error): void;
}

const agents = new WeakMap<VirtualProcess, Agent>();

function agentOf(process: VirtualProcess): Agent {
  // These are the options of Node's global agent.
  const agent = agents.get(process) ?? new Agent({ keepAlive: true, timeout: 5_000 });
  agents.set(process, agent);
  return agent;
}

export function virtualAddRequest(globalAgent: Agent): RequestTaker['addRequest'] {
  const before = (globalAgent as Agent & RequestTaker).addRequest.bind(globalAgent);
  return (clientRequest, options) => {
    const process = currentProcess();
    if (process?.world.tcp === undefined) return before(clientRequest, options);
    return (agentOf(process) as Agent & RequestTaker).addRequest(clientRequest, options);
  };
}

/** Undici runs all its timeouts on one shared timer, which would belong to the first process that needs it. */
export function virtualUndiciTimers({
  setFastTimeout,
  clearFastTimeout,
}: UndiciTimers): UndiciTimers {
  return {
    setFastTimeout: (call, ms, arg) =>
      currentProcess()?.setTimer(() => call(arg), ms) ?? setFastTimeout(call, ms, arg),
    clearFastTimeout: (timer) => {
      if (virtualTimer(timer)?.close() === undefined) clearFastTimeout(timer);
    },
  };
}

/** Sends requests for simulated servers through `node:http`, because the timers of Node's own undici are out of reach. */
export function virtualFetch(before: typeof fetch): typeof fetch {
  return (input, init) => {
    const process = currentProcess();
    const url = input instanceof Request ? input.url : String(input);
    if (process === undefined || init?.dispatcher !== undefined || !isSimulated(process, url)) {
      return before(input, init);
    }
    const dispatcher = {
      dispatch: (sent: FetchRequest, handler: FetchHandler) =>
        send(agentOf(process), sent, handler),
    };
    return before(input, { ...init, dispatcher } as unknown as RequestInit);
  };
}

function isSimulated({ world: { tcp } }: VirtualProcess, url: string): boolean {
  if (tcp === undefined || !URL.canParse(url)) return false;
  const { protocol, hostname, port } = new URL(url);
  const host = hostname.replace(/^\[|\]$/g, '');
  return (
    protocol === 'http:' && tcp.network.find(tcp.machine, host, Number(port || 80)) !== undefined
  );
}

function send(agent: Agent, sent: FetchRequest, handler: FetchHandler): boolean {
  const { origin, path, method, headers, body } = sent;
  const outgoing = request(origin, { agent, path, method, headers });
  let isOver = false;
  const fail = (error: Error): void => {
    if (isOver) return;
    isOver = true;
    outgoing.destroy(error);
    handler.onError(error);
  };
  outgoing.on('error', fail).on('response', (response: IncomingMessage) => {
    const { statusCode = 0, statusMessage = '', rawHeaders } = response;
    const raw = rawHeaders.map((text) => Buffer.from(text, 'latin1'));
    response.on('error', fail).on('end', () => {
      if (isOver) return;
      isOver = true;
      handler.onComplete([]);
    });
    handler.onHeaders(statusCode, raw, () => response.resume(), statusMessage);
    response.on('data', (chunk: Buffer) => {
      if (handler.onData(chunk) === false) response.pause();
    });
  });
  handler.onConnect(fail);
  if (body === null) outgoing.end();
  else pipeline(body, outgoing, (error) => error && fail(error));
  return true;
}
