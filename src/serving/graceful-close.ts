/** Closes a Node.js server after all its services have drained, so that no request is lost. */

import type { Server } from 'node:net';

import { FolkmootError } from '../model/error.ts';
import type { ServedService } from './served-service.ts';
import { trafficOf } from './traffic.ts';

type Close = Server['close'];

const closer = Symbol.for('folkmoot.closer');

/** Returns the {@link GracefulClose} object that all services of a server share. Creates the object on first use. */
export function gracefulCloseOf(server: Server & { [closer]?: GracefulClose }): GracefulClose {
  return (server[closer] ??= new GracefulClose(server));
}

export class GracefulClose {
  readonly #server: Server;
  readonly #close: Close;
  /** The services that still need the server to stay open. */
  readonly #services = new Set<ServedService>();

  /** Wraps `server.close()`, so that all services of the server are stopped before the server closes. */
  constructor(server: Server) {
    this.#server = server;
    this.#close = server.close.bind(server);
    server.close = (callback) => {
      if (this.#services.size === 0) return this.#close(callback);
      void this.#stopAll(callback); // Never rejects.
      return server;
    };
  }

  add(service: ServedService): void {
    this.#services.add(service);
  }

  delete(service: ServedService): void {
    this.#services.delete(service);
  }

  /**
   * Called when a service has drained. If no other service uses the server, this method closes the server and waits for
   * the running requests to finish.
   *
   * @throws FolkmootError `ERR_TIMEOUT` if requests were cut off at the deadline.
   */
  async release(service: ServedService, deadline: AbortSignal): Promise<void> {
    this.delete(service);
    if (this.#services.size > 0) return;
    const traffic = trafficOf(this.#server);
    let isClosed = false;
    this.#stopAccepting(() => (isClosed = true));
    await traffic.finish(() => isClosed, deadline);
    if (!isClosed) cutOff(this.#server);
  }

  async #stopAll(onStopped: (() => void) | undefined): Promise<void> {
    await Promise.all(Array.from(this.#services, (service) => service.stopBy(undefined)));
    // Use `nextTick`, so that an error in the callback becomes an uncaught exception, as with Node.js's own `close()`.
    if (typeof onStopped === 'function') process.nextTick(onStopped);
  }

  /**
   * Calls the server's original `close`, but keeps idle connections open. A connection might look idle while a request
   * is already on its way. Closing that connection would lose the request.
   */
  #stopAccepting(onClosed: () => void): void {
    const server: Server & { closeIdleConnections?: () => void } = this.#server;
    if (server.closeIdleConnections === undefined) return void this.#close(onClosed);
    const { closeIdleConnections } = server;
    server.closeIdleConnections = () => undefined;
    try {
      this.#close(onClosed);
    } finally {
      server.closeIdleConnections = closeIdleConnections;
    }
  }
}

/**
 * Destroys all connections of a server whose stop has timed out.
 *
 * @throws FolkmootError `ERR_TIMEOUT` if any connection was in use.
 */
export function cutOff(server: Server): void {
  const traffic = trafficOf(server);
  const { running } = traffic;
  traffic.cut();
  if (running === 0) return;
  const message = `The time for stopping is over; requests or connections that were cut off: ${running}. End long ones when the signal of serve's result is aborted, or give a longer timeoutMs.`;
  throw new FolkmootError('ERR_TIMEOUT', message, { running });
}
