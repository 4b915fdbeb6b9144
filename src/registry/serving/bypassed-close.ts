/** Covers the ways to close a server that do not call the method which `serve` has wrapped. */

import cluster from 'node:cluster';
import type { Server } from 'node:net';
import { promisify } from 'node:util';

import type { GracefulClose } from './graceful-close.ts';
import { protocolOf } from './traffic.ts';

/** Node.js disposes of a plain HTTP/2 server with `super.close`, and of the others with `this.close`. */
export function interceptDispose(server: Server): void {
  if (protocolOf(server) !== 'HTTP/2' || 'addContext' in server) return;
  if (Object.hasOwn(server, Symbol.asyncDispose)) return;
  server[Symbol.asyncDispose] = () => promisify(server.close.bind(server))();
}

/** Calls `listener`, perhaps several times, when the port has closed, as by `Server.prototype.close.call(server)`. */
export function onPortClosed(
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
