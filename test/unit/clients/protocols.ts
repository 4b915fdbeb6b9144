/** Servers and dispatchers for each version of HTTP, so that one test can run over all of them. */

import { createServer } from 'node:http';
import type { IncomingMessage, RequestListener, Server } from 'node:http';
import { createSecureServer } from 'node:http2';
import type { Http2ServerRequest } from 'node:http2';
import type { Socket } from 'node:net';

import type { Agent } from 'undici';

import type { RegistryDispatcherOptions } from '../../../src/clients/undici/index.ts';
import { testCertificate, testKey } from '../../support/clients/certificate.ts';
import { testServer } from '../../support/clients/servers.ts';
import type { TestServer } from '../../support/clients/servers.ts';
import { closeAfterTest, dispatcherOf, get, start, url } from './dispatchers.ts';

export interface Protocol {
  readonly name: string;
  readonly url: string;
  /** The options with which undici trusts the servers. */
  readonly pool: Agent.Options;
  /** The options with which a second request to an instance waits for the first. */
  readonly oneAtATime: RegistryDispatcherOptions;
  readonly createServer: (listener: RequestListener) => Server;
  readonly start: (name: string, listener?: RequestListener) => Promise<TestServer>;
  readonly dispatcherOf: typeof dispatcherOf;
  readonly get: typeof get;
  /** Breaks a request off from the server's side. */
  readonly cut: (request: IncomingMessage) => void;
  /** The code of the error that the caller gets from a cut before the response. */
  readonly cutCode: string;
}

export const http1: Protocol = {
  name: 'HTTP/1',
  url,
  pool: {},
  oneAtATime: { connectionsMax: 1 },
  createServer,
  start,
  dispatcherOf,
  get,
  cut: ({ socket }) => socket.destroy(),
  cutCode: 'UND_ERR_SOCKET',
};

const secureUrl = url.replace('http:', 'https:');
const pool = { connect: { ca: testCertificate } };

/** The TCP connection of each HTTP/2 request. The request's own `socket` stands only for its stream. */
const connections = new WeakMap<object, Socket | undefined>();

function createHttp2Server(listener: RequestListener): Server {
  const byPort = new Map<number | undefined, Socket>();
  const server = createSecureServer(
    { key: testKey, cert: testCertificate },
    (request, response) => {
      connections.set(request, byPort.get(request.socket.remotePort));
      listener(request as never, response as never);
    },
  );
  server.on('connection', (socket: Socket) => byPort.set(socket.remotePort, socket));
  return server as unknown as Server;
}

export const http2: Protocol = {
  name: 'HTTP/2',
  url: secureUrl,
  pool,
  oneAtATime: { connectionsMax: 1, pool: { ...pool, h2Options: { maxConcurrentStreams: 1 } } },
  createServer: createHttp2Server,
  async start(name, listener) {
    const server = await testServer(name, listener, {}, createHttp2Server);
    closeAfterTest(server);
    return server;
  },
  dispatcherOf: (registry, options) => dispatcherOf(registry, { pool, ...options }),
  get: (dispatcher) => get(dispatcher, secureUrl),
  cut: (request) => connections.get(request)?.destroy(),
  cutCode: 'UND_ERR_SOCKET',
};

/** Only the stream of a request is reset, and the connection stays open. */
const http2Resets: Protocol = {
  ...http2,
  name: 'HTTP/2 with resets of streams',
  cut: (request) => (request as unknown as Http2ServerRequest).stream.destroy(new Error('cut')),
  cutCode: 'ERR_HTTP2_STREAM_ERROR',
};

export const protocols = [http1, http2];

/** For tests that call `cut`. */
export const cuttingProtocols = [...protocols, http2Resets];
