/**
 * Records when this process last sent a request towards each host. It watches the layer below each client, because a client
 * that retries a request does not report where the first attempt went.
 */

import { subscribe } from 'node:diagnostics_channel';
import http2 from 'node:http2';
import { Socket } from 'node:net';

/** A client connects to this port to learn whether a machine is up. That is no request. */
export const gossipPort = 7946;

/** Each calls `sent` with the IP address whenever its client sends a request. */
const watchers = {
  // Not by its sockets, because undici reconnects after an aborted request although it has nothing to send.
  undici(sent) {
    subscribe('undici:request:create', ({ request }) => sent(new URL(request.origin).hostname));
  },
  'node:http'(sent) {
    before(Socket.prototype, 'connect', (_socket, [options]) => {
      const [{ host, port }] = [options].flat();
      if (port !== gossipPort) sent(host);
    });
    before(Socket.prototype, 'write', ({ remoteAddress }) => sent(remoteAddress));
  },
  gRPC(sent) {
    const { connect } = http2;
    http2.connect = (...args) => {
      const session = connect(...args);
      before(session, 'request', ({ socket }) => sent(socket?.remoteAddress));
      return session;
    };
  },
};

/** Returns the times by IP address. The map is kept up to date. */
export function watchDestinations(client, now) {
  const lastAt = new Map();
  watchers[client]((ip) => lastAt.set(ip, now()));
  return lastAt;
}

function before(object, method, listener) {
  const original = object[method];
  object[method] = function (...args) {
    listener(this, args);
    return original.apply(this, args);
  };
}
