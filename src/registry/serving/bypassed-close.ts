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
