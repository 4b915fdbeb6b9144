/** Tracks the connections and requests of a server, so that a graceful stop can wait for them and close them. */

import type { EventEmitter } from 'node:events';
import { ServerResponse } from 'node:http';
import type { IncomingMessage } from 'node:http';
import type { IncomingHttpHeaders, ServerHttp2Session } from 'node:http2';
import type { Server, Socket } from 'node:net';
import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises';

import { ownCheckHeader } from './health.ts';

/** The length of a quiet period. If no request arrives for this long, the server assumes that clients have stopped. */
const quietMs = 250;

const lookEveryMs = 10;

/** A hook that sees a server event before the server's listeners do. The hook calls `next` to pass the event on. */
export type Interceptor = (event: string, args: readonly unknown[], next: () => boolean) => boolean;

/** The names of the HTTP/1 server events whose arguments are a request and its response. */
export const requestEvents: readonly string[] = ['request', 'checkContinue', 'checkExpectation'];

/** The protocol of a server. An `HTTP/2` server may accept HTTP/1 as well. */
export function protocolOf(server: Server): 'HTTP/1' | 'HTTP/2' | 'other' {
  if ('updateSettings' in server) return 'HTTP/2';
  return 'closeIdleConnections' in server ? 'HTTP/1' : 'other';
}

const traffic = Symbol.for('folkmoot.traffic');

/** Returns the {@link Traffic} object that all services of a server share. Creates the object on first use. */
export function trafficOf(server: Server & { [traffic]?: Traffic }): Traffic {
  return (server[traffic] ??= new Traffic(server));
}

export class Traffic {
  /** The services that use this server. HTTP keep-alive stays on until all of them are draining. */
  readonly services = new Set<{ readonly isDraining: boolean }>();
  readonly interceptors = new Set<Interceptor>();
  readonly #server: Server;
  readonly #isHttp: boolean;
  readonly #sockets = new Set<Socket>();
  readonly #sessions = new Set<ServerHttp2Session>();
  /** The work in progress: responses, HTTP/2 streams, upgraded connections, and connections of other protocols. */
  readonly #running = new Set<EventEmitter>();
  #requestAt = -Infinity;
  #connectionAt = -Infinity;
  #drainAt: number | undefined;

  constructor(server: Server) {
    this.#server = server;
    this.#isHttp = protocolOf(server) !== 'other';
    // Wrap `emit` to intercept each request before the application sees it. An event listener could not hide a request
    // from the application. A listener would also change how Node.js treats upgrades and HTTP/2 streams.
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

  /** Called when a service starts to drain. Turns off HTTP keep-alive if all services are draining. */
  draining(): void {
    if (![...this.services].every(({ isDraining }) => isDraining)) return;
    this.#drainAt ??= performance.now();
    for (const work of this.#running) {
      if (work instanceof ServerResponse && !work.headersSent) work.shouldKeepAlive = false;
    }
  }

  /** Waits for a period of `quietMs` without requests. Stops waiting after `maxMs`, or when `deadline` is aborted. */
  async quiet(maxMs: number, deadline: AbortSignal): Promise<void> {
    const endsAt = performance.now() + maxMs;
    await until(() => isLongAgo(this.#requestAt) || performance.now() >= endsAt, deadline);
  }

  /**
   * Closes the remaining connections as soon as no request is running on them. Call this after the server has stopped
   * accepting connections. Resolves when `isClosed` returns true, or at the deadline.
   */
  async finish(isClosed: () => boolean, deadline: AbortSignal): Promise<void> {
    await until(() => {
      for (const session of this.#sessions) session.close();
      // Close idle connections only after a quiet period, because a request may still be on its way.
      const usedAt = Math.max(this.#requestAt, this.#connectionAt, this.#drainAt ?? -Infinity);
      if (this.#running.size + this.#sessions.size === 0 && isLongAgo(usedAt)) this.#closeIdle();
      return isClosed();
    }, deadline);
  }

  /** Destroys all connections, even those in use. */
  cut(): void {
    for (const session of this.#sessions) session.destroy();
    for (const socket of this.#sockets) socket.destroy();
    (this.#server as { closeAllConnections?(): void }).closeAllConnections?.();
  }

  #closeIdle(): void {
    // Both steps are needed. `closeIdleConnections` misses connections that never had a request. The loop over
    // `#sockets` misses connections that were opened before `serve` was called.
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
    // A queued (pipelined) response does not emit `close` when its connection breaks. So watch the socket too.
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
    // Let I/O run before checking. After the event loop was busy, the sockets may hold unread requests.
    await nextTurn();
    if (deadline.aborted || isMet()) return;
    await pause(lookEveryMs);
  }
}
