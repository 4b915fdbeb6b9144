/** An HTTP proxy in front of Consul or etcd. It lists the requests, and refuses those that a test chooses. */

import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import type { Socket } from 'node:net';
import { pipeline } from 'node:stream';

import { certificates } from '../tls/certificates.ts';
import { freePort } from '../machine/ports.ts';

const host = '127.0.0.1';

export interface HttpGate extends AsyncDisposable {
  readonly port: number;
  readonly url: string;
  /** The paths of the requests that the server has answered. */
  readonly answered: string[];
  /** The size of the bodies of these answers. */
  bytes: number;
  /** Returns the status with which a request is refused, if it is. */
  refuse: (path: string) => number | undefined;
}

export async function startHttpGate(target: number, { isTls = false } = {}): Promise<HttpGate> {
  const pass: http.RequestListener = (request, response) => {
    const { method, url = '', headers } = request;
    const [path = ''] = url.split('?');
    const status = gate.refuse(path);
    if (status !== undefined) {
      response.writeHead(status).end('refused by the gate');
      return;
    }
    const options = { host, port: target, method, path: url, headers, ca: certificates.ca };
    const onward = (isTls ? https : http).request(options, (answer) => {
      gate.answered.push(path);
      answer.on('data', ({ length }: Buffer) => (gate.bytes += length));
      pipeline(
        answer,
        response.writeHead(answer.statusCode ?? 502, answer.headers),
        () => undefined,
      );
    });
    request.pipe(onward).on('error', () => response.destroy());
    response.on('close', () => onward.destroy());
  };
  const server = isTls ? https.createServer(certificates.server, pass) : http.createServer(pass);
  // `closeAllConnections` misses those that are in their TLS handshake.
  const sockets: Socket[] = [];
  server.on('connection', (socket: Socket) => sockets.push(socket));
  const port = await freePort(host);
  const gate: HttpGate = {
    port,
    url: `http${isTls ? 's' : ''}://${host}:${port}`,
    answered: [],
    bytes: 0,
    refuse: () => undefined,
    [Symbol.asyncDispose]: async () => {
      const closed = once(server.close(), 'close');
      for (const socket of sockets) socket.destroy();
      await closed;
    },
  };
  await once(server.listen(port, host), 'listening');
  return gate;
}

/** A rate limit that lets every second request for each path through. */
export function everySecond(): HttpGate['refuse'] {
  const refused = new Set<string>();
  return (path) => {
    if (refused.delete(path)) return undefined;
    refused.add(path);
    return 429;
  };
}
