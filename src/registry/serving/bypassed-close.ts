/** Covers the ways to close a server that do not call the method which `serve` has wrapped. */

import cluster from 'node:cluster';
import type { AddressInfo, Server } from 'node:net';
import { promisify } from 'node:util';

import { systemClock } from '../clock.ts';
import type { GracefulClose } from './graceful-close.ts';
import type { ServedService } from './served-service.ts';
import { protocolOf } from './traffic.ts';

/** A program that only restarts its listener is back by then. A drain would move its partitions away and back. */
const reopenMsMax = 500;

/** Node.js disposes of a plain HTTP/2 server with `super.close`, and of the others with `this.close`. */
export function interceptDispose(server: Server): void {
  if (protocolOf(server) !== 'HTTP/2' || 'addContext' in server) return;
  if (Object.hasOwn(server, Symbol.asyncDispose)) return;
  server[Symbol.asyncDispose] = () => promisify(server.close.bind(server))();
}

/** Stops the services of a server whose port has closed without a drain, and brings them back when it opens again. */
export class BypassedClose {
  readonly #server: Server;
  readonly #waiting: (() => void)[] = [];
  #services: readonly ServedService[] = [];
  #hasEmittedClose = false;

  constructor(server: Server, services: ReadonlySet<ServedService>) {
    this.#server = server;
    const port = (): number | undefined => (server.address() as AddressInfo | null)?.port;
    let cancel: (() => void) | undefined;
    let isOpen = server.listening;
    onPortClosed(server, (hasEmittedClose) => {
      this.#hasEmittedClose = hasEmittedClose;
      if (hasEmittedClose) this.#wake();
      const running = [...services].filter((one) => !one.awaitsListen && !one.isDraining);
      if (!isOpen || running.length === 0) return;
      isOpen = false;
      for (const service of running) service.wasClosed = true;
      cancel?.();
      cancel = systemClock.after(reopenMsMax, () => {
        const earlier = this.#services.filter((one) => one.isCutOff && !running.includes(one));
        this.#services = [...running, ...earlier];
        for (const service of running) service.cutOffUnlessOn(port());
      });
    });
    server.on('listening', () => {
      isOpen = true;
      this.#wake();
      for (const service of this.#services) void service.returnTo(port); // Never rejects.
    });
  }

  /** Whether `service` has lost its port in this way, and some service of the server may still return. */
  covers(service: ServedService): boolean {
    return this.#services.includes(service) && this.#services.some(({ isCutOff }) => isCutOff);
  }

  /** Calls `listener` when the last connection has ended, or the server listens again. */
  whenOver(listener: () => void): void {
    this.#waiting.push(listener);
    if (this.#hasEmittedClose || this.#server.listening) this.#wake();
  }

  /** Called when the program closes the server in the usual way. No service returns after that. */
  forget(): void {
    for (const service of this.#services) service.isCutOff = false;
  }

  #wake(): void {
    for (const listener of this.#waiting.splice(0)) listener();
  }
}

/** Calls `listener`, perhaps several times, when the port has closed, as by `Server.prototype.close.call(server)`. */
function onPortClosed(
  server: Server & { _emitCloseIfDrained?(): void },
  listener: (hasEmittedClose: boolean) => void,
): void {
  server.prependListener('close', () => {
    if (!server.listening) listener(true);
  });
  // The event waits for the last connection. Only this private method is called at once.
  const emitClose = server._emitCloseIfDrained?.bind(server);
  if (emitClose === undefined) return;
  server._emitCloseIfDrained = () => {
    emitClose();
    if (!server.listening) listener(false);
  };
}

/** A worker of `node:cluster` that disconnects closes the listeners of a gRPC server, and does not tell that server. */
export function drainAtDisconnect(listener: Server, closer: GracefulClose): void {
  const close = listener.close.bind(listener);
  listener.close = (callback) => {
    if (!cluster.worker?.exitedAfterDisconnect || closer.services.size === 0)
      return close(callback);
    closer.stopAll(callback);
    return listener;
  };
}
