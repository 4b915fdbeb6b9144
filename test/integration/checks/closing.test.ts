/** What a server sees of a check that ends, and what all kinds of network checks have in common. */

import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { createServer as createHttp2Server, createSecureServer } from 'node:http2';
import type { Http2ServerRequest, Http2ServerResponse } from 'node:http2';
import { createServer as createHttpsServer } from 'node:https';
import { connect, createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import type { Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { createServer as createTlsServer, Server as TlsServer } from 'node:tls';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { Closer, lingerMsMax } from '../../../src/checks/closer.ts';
import { runProbe } from '../../../src/checks/probe.ts';
import type { FreeProbe } from '../../../src/checks/probe.ts';
import { certificates } from '../../support/tls/certificates.ts';
import { listening } from '../../support/network/listening.ts';

const { signal } = new AbortController();
const { server: pair, ca } = certificates;
const [host, trust] = ['127.0.0.1', { tls: { ca } }];

type Probe = (port: number) => FreeProbe;
const tcp =
  (more = {}): Probe =>
  (port) => ({ kind: 'tcp', host, port, ...more });
const grpc =
  (more = {}): Probe =>
  (port) => ({ kind: 'grpc', host, port, service: '', ...more });
const http =
  (more = {}): Probe =>
  (port) => {
    const url = `${'tls' in more ? 'https' : 'http'}://${host}:${port}/`;
    return { kind: 'http', url, method: 'GET', headers: {}, statuses: [], ...more };
  };

const greet = (socket: Socket) => socket.resume().write('220 ready\r\n');
const small = (_: unknown, response: Writable) => response.end('ok');
const large = (_: unknown, response: Writable) => response.end(Buffer.alloc(500_000));
const serving = (_: unknown, response: Http2ServerResponse) => {
  response.addTrailers({ 'grpc-status': '0' });
  response.end(Buffer.from([0, 0, 0, 0, 2, 8, 1]));
};

/** With this, a connection closes only because both sides have closed it. */
function stopTimeouts(): void {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
}

it.each<[string, () => Server, Probe]>([
  ['TCP with a greeting', () => createServer(greet), tcp()],
  ['TLS', () => createTlsServer(pair, greet), tcp(trust)],
  ['HTTP with a large body', () => createHttpServer(large), http()],
  ['HTTPS', () => createHttpsServer(pair, small), http(trust)],
  ['HTTPS with a large body', () => createHttpsServer(pair, large), http(trust)],
  ['HTTP/2', () => createHttp2Server(small), http({ http2: true })],
  ['HTTP/2 with a large body', () => createHttp2Server(large), http({ http2: true })],
  ['HTTP/2 over TLS', () => createSecureServer(pair, small), http(trust)],
  ['HTTP/2 over TLS with a large body', () => createSecureServer(pair, large), http(trust)],
  ['gRPC', () => createHttp2Server(serving), grpc()],
  ['gRPC over TLS', () => createSecureServer(pair, serving), grpc(trust)],
])('a passing check of %s causes no error at its server', async (_, create, probe) => {
  stopTimeouts();
  const server = create();
  const errors: unknown[] = [];
  const note = (error: unknown) => errors.push(error);
  for (const event of ['tlsClientError', 'clientError', 'sessionError']) server.on(event, note);
  const opened = server instanceof TlsServer ? 'secureConnection' : 'connection';
  await using place = await listening(server);
  for (let run = 0; run < 5; run += 1) {
    const closed = new Promise((resolve) => {
      server.once('tlsClientError', resolve);
      server.once(opened, (socket: Socket) => socket.on('error', note).on('close', resolve));
    });
    expect(await runProbe(probe(place.port), signal)).toMatchObject({ status: 'passing' });
    await closed;
  }
  expect(errors).toEqual([]);
});

describe('a connection that its server leaves open', () => {
  async function closedBy(closer: Closer, port: number): Promise<Socket> {
    const socket = connect(port, host);
    await once(socket, 'connect');
    closer.close(socket);
    return socket;
  }

  it('is destroyed after a second, or when too many newer ones wait', async () => {
    stopTimeouts();
    await using server = await listening(createServer({ allowHalfOpen: true }));
    const [closer, sockets] = [new Closer(2), [] as Socket[]];
    while (sockets.length < 3) sockets.push(await closedBy(closer, server.port));
    expect(sockets.map(({ destroyed }) => destroyed)).toEqual([true, false, false]);
    vi.advanceTimersByTime(lingerMsMax);
    expect(sockets.map(({ destroyed }) => destroyed)).toEqual([true, true, true]);
  });

  it('is destroyed if the server floods it', async () => {
    stopTimeouts();
    const flood = Buffer.alloc(10_000_000);
    await using server = await listening(createServer((socket) => socket.end(flood)));
    const socket = await closedBy(new Closer(), server.port);
    await once(socket, 'close');
    expect(socket.bytesRead).toBeLessThan(flood.length / 2);
  });
});

it.each([
  { body: 'ping' },
  { method: 'DELETE', body: 'ping' },
  { headers: { 'Keep-Alive': 'timeout=5', Connection: 'keep-alive' } },
  { headers: { 'Proxy-Connection': 'close', 'Transfer-Encoding': 'chunked', TE: 'gzip' } },
  { headers: { Upgrade: 'h2c', 'HTTP2-Settings': 'AA' } },
])('a check with %j passes over HTTP/2', async (more) => {
  const echo = (request: Http2ServerRequest, response: Writable) =>
    void text(request).then(
      (body) => response.end(`<${body}>`),
      () => undefined,
    );
  await using server = await listening(createSecureServer(pair, echo));
  expect(await runProbe(http({ ...trust, ...more })(server.port), signal)).toEqual({
    status: 'passing',
    output: expect.stringContaining(`<${more.body ?? ''}>`),
  });
});

describe.each(Object.entries({ tcp, http, grpc }))('a %s check', (_kind, probe) => {
  it.each([
    ['names the remedy for an unknown authority', pair.cert, {}, true],
    ['names it if the server sends that authority too', `${pair.cert}\n${ca}`, {}, true],
    ['does not name it for a wrong name', pair.cert, { ca, servername: 'other.test' }, false],
  ])('%s', async (_, cert, tls, isNamed) => {
    await using server = await listening(createSecureServer({ ...pair, cert }));
    const { status, output } = await runProbe(probe({ tls })(server.port), signal);
    expect([status, /tls\.ca.*NODE_EXTRA_CA_CERTS/.test(output)]).toEqual(['critical', isNamed]);
  });
});

describe.each(Object.entries({ tcp, http, grpc }))('a %s check over TLS', (_kind, probe) => {
  // The certificate has `localhost` and 127.0.0.1.
  it.each([
    ['127.0.0.1', 'passing', []],
    ['127.0.0.3', 'critical', []],
    ['::1', 'critical', []],
    ['localhost', 'passing', ['localhost']],
  ])('with the server name %s is %s, and sends the names %j', async (servername, status, sent) => {
    const names: string[] = [];
    const SNICallback = (name: string, done: (error: null) => void) => {
      names.push(name);
      done(null);
    };
    await using server = await listening(createSecureServer({ ...pair, SNICallback }, serving));
    const atAddress = probe({ tls: { ca, servername } })(server.port);
    const atName = { ...atAddress, host: 'localhost', url: `https://localhost:${server.port}/` };
    for (const one of [atAddress, atName]) {
      const output = status === 'passing' ? '' : `IP: ${servername} is not in the cert's list`;
      expect(await runProbe(one, signal)).toMatchObject({
        status,
        output: expect.stringContaining(output),
      });
      expect(names.splice(0)).toEqual(sent);
    }
  });
});
