/** The connections and requests of a server: what a graceful stop has to wait for, and to close. */

import type { EventEmitter } from 'node:events';
import { ServerResponse } from 'node:http';
import type { IncomingMessage } from 'node:http';
import type { IncomingHttpHeaders, ServerHttp2Session } from 'node:http2';
import type { Server, Socket } from 'node:net';
import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises';

import { ownCheckHeader } from './health.ts';

/** After this long without a request, the clients count as gone. */
const quietMs = 250;

const lookEveryMs = 10;

/** Sees an event of the server before its listeners do. They get it only if it calls `next`. */
export type Interceptor = (event: string, args: readonly unknown[], next: () => boolean) => boolean;

/** The events by which a server of HTTP/1 hands out a request and its response. */
export const requestEvents: readonly string[] = ['request', 'checkContinue', 'checkExpectation'];

/** A server of HTTP/2 may allow HTTP/1 as well. */
export function protocolOf(server: Server): 'HTTP/1' | 'HTTP/2' | 'other' {
  if ('updateSettings' in server) return 'HTTP/2';
  return 'closeIdleConnections' in server ? 'HTTP/1' : 'other';
}

const traffic = Symbol.for('folkmoot.traffic');

/** The one {@link Traffic} of a server, which all its services share. */
export function trafficOf(server: Server & { [traffic]?: Traffic }): Traffic {
  return (server[traffic] ??= new Traffic(server));
}

export class Traffic {
  /** The services of the server. Connections are kept alive while one of them is not draining. */
  readonly services = new Set<{ readonly isDraining: boolean }>();
  readonly interceptors = new Set<Interceptor>();
  readonly #server: Server;
  readonly #isHttp: boolean;
  readonly #sockets = new Set<Socket>();
  readonly #sessions = new Set<ServerHttp2Session>();
  /** Responses, streams, upgraded connections, and the connections of protocols other than HTTP. */
  readonly #running = new Set<EventEmitter>();
  #requestAt = -Infinity;
  #connectionAt = -Infinity;
  #drainAt: number | undefined;

  constructor(server: Server) {
    this.#server = server;
    this.#isHttp = protocolOf(server) !== 'other';
    // A listener would not do: it cannot keep a request from the application, and Node changes how a server
    // treats upgrades and HTTP/2 streams as soon as they have one.
    const emit = server.emit.bind(server) as (event: string, ...args: unknown[]) => boolean;
    server.emit = (event: string, ...args: unknown[]): boolean => {
      this.#observe(event, args);
      let next = (): boolean => emit(event, ...args);
      for (const intercept of this.interceptors) {
        const inner = next;
        next = () => intercept(event, args, inner);
      }
      return next();
    };
  }

  get running(): number {
    return this.#running.size;
  }

  get isEmpty(): boolean {
    return this.#sockets.size === 0;
  }

  /** Called when a service begins to drain. Once all do, each response closes its connection. */
  draining(): void {
    if (![...this.services].every(({ isDraining }) => isDraining)) return;
    this.#drainAt ??= performance.now();
    for (const work of this.#running) {
      if (work instanceof ServerResponse && !work.headersSent) work.shouldKeepAlive = false;
    }
  }

  /** Resolves when no request has come for a while, after `maxMs`, or at the deadline. */
  async quiet(maxMs: number, deadline: AbortSignal): Promise<void> {
    const endsAt = performance.now() + maxMs;
    await until(() => isLongAgo(this.#requestAt) || performance.now() >= endsAt, deadline);
  }

  /**
   * Ends the connections of a server that accepts no new ones, as soon as no request is running on them. Resolves
   * when `isClosed`, or at the deadline.
   */
  async finish(isClosed: () => boolean, deadline: AbortSignal): Promise<void> {
    await until(() => {
      for (const session of this.#sessions) session.close();
      // A client may be sending on an idle connection just now, and could not tell whether it was heard.
      const usedAt = Math.max(this.#requestAt, this.#connectionAt, this.#drainAt ?? -Infinity);
      if (this.#running.size + this.#sessions.size === 0 && isLongAgo(usedAt)) this.#closeIdle();
      return isClosed();
    }, deadline);
  }

  /** Breaks all connections. */
  cut(): void {
    for (const session of this.#sessions) session.destroy();
    for (const socket of this.#sockets) socket.destroy();
    (this.#server as { closeAllConnections?(): void }).closeAllConnections?.();
  }

  #closeIdle(): void {
    // Node knows the connections from before this observation began, but keeps those that were never used.
    (this.#server as { closeIdleConnections?(): void }).closeIdleConnections?.();
    for (const socket of this.#sockets) socket.destroy();
  }

  #observe(event: string, args: readonly unknown[]): void {
    if (event === 'connection') {
      this.#connectionAt = performance.now();
      keepUntilClosed(this.#sockets, args[0] as Socket);
      if (!this.#isHttp) this.#begin(args[0] as Socket, {});
    } else if (event === 'session' && this.#isHttp) {
      keepUntilClosed(this.#sessions, args[0] as ServerHttp2Session);
    } else if (event === 'stream' && this.#isHttp) {
      this.#begin(args[0] as EventEmitter, args[1] as IncomingHttpHeaders);
    } else if ((event === 'upgrade' || event === 'connect') && this.#isHttp) {
      if ((args[0] as IncomingMessage).httpVersionMajor === 1) this.#begin(args[1] as Socket, {});
    } else if (args[1] instanceof ServerResponse && requestEvents.includes(event)) {
      this.#beginResponse(args[0] as IncomingMessage, args[1]);
    } else if (event === 'listening') {
      this.#drainAt = undefined;
    }
  }

  #beginResponse(request: IncomingMessage, response: ServerResponse): void {
    if (this.#drainAt !== undefined) response.shouldKeepAlive = false;
    this.#begin(response, request.headers);
    // A pipelined response that waits for its turn is not closed when its connection breaks.
    if (response.socket === null)
      request.socket.once('close', () => this.#running.delete(response));
  }

  #begin(work: EventEmitter, headers: IncomingHttpHeaders): void {
    if (headers[ownCheckHeader] === undefined) this.#requestAt = performance.now();
    keepUntilClosed(this.#running, work);
  }
}

function keepUntilClosed<T extends EventEmitter>(set: Set<T>, item: T): void {
  set.add(item);
  item.on('close', () => set.delete(item));
}

function isLongAgo(at: number): boolean {
  return performance.now() - at >= quietMs;
}

async function until(isMet: () => boolean, deadline: AbortSignal): Promise<void> {
  for (;;) {
    // After a busy turn of the event loop, requests may be waiting in the sockets.
    await nextTurn();
    if (deadline.aborted || isMet()) return;
    await pause(lookEveryMs);
  }
}
