/**
 * Records when this process last sent a request towards each host. It watches Node's sockets, because a client
 * that retries a request does not report where the first attempt went.
 */

import http2 from 'node:http2';
import { Socket } from 'node:net';
import { httpPort } from './servers.mjs';

/** Returns the times by IP address. The map is kept up to date. */
export function watchDestinations(now) {
  const lastAt = new Map();
  before(Socket.prototype, 'connect', (_socket, [options]) => {
    const { host, port } = [options].flat()[0];
    if (Number(port) === httpPort) lastAt.set(host, now());
  });
  before(Socket.prototype, 'write', ({ remoteAddress, remotePort }) => {
    if (remotePort === httpPort) lastAt.set(remoteAddress, now());
  });
  const { connect } = http2;
  http2.connect = (...args) => {
    const session = connect(...args);
    before(session, 'request', ({ socket }) => lastAt.set(socket?.remoteAddress, now()));
    return session;
  };
  return lastAt;
}

function before(object, method, listener) {
  const original = object[method];
  object[method] = function (...args) {
    listener(this, args);
    return original.apply(this, args);
  };
}
