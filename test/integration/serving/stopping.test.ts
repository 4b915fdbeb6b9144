/** A stop loses no request and waits for no idle client, with `serve` and with the Fastify plugin alike. */
// @module-tag long

import { once } from 'node:events';
import * as http from 'node:http';
import * as http2 from 'node:http2';
import * as net from 'node:net';
import { buffer, text } from 'node:stream/consumers';

import Fastify from 'fastify';
import folkmoot from 'folkmoot/fastify';
import type { Registry } from 'folkmoot/registry';
import { Client } from 'undici';
import { describe, expect, it } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';

import { certificates } from '../../support/tls/certificates.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { ask, ip, member, portOf } from './member.ts';

type Handler = (request: http.IncomingMessage, response: http.ServerResponse) => void;
type Offer = (registry: Registry, handler: Handler, isHttp2?: boolean) => Promise<net.Server>;

const options = { check: false, eventLoopCheck: false, drainGraceMs: 0 } as const;

const byServe: Offer = async (registry, handler, isHttp2) => {
  const server = isHttp2
    ? http2.createSecureServer(certificates.server, handler as never)
    : http.createServer(handler);
  await registry.serve('web', server.listen(0, ip), options);
  return server;
};

const byPlugin: Offer = async (registry, handler, isHttp2) => {
  const app = Fastify(isHttp2 ? ({ http2: true, https: certificates.server } as object) : {});
  await app.register(folkmoot, { registry, service: 'web', ...options });
  app.all('/', (request, reply) => handler(request.raw, reply.hijack().raw));
  await app.listen({ host: ip, port: 0 });
  await app.folkmoot.get('web')?.registered;
  return app.server;
};

/** Returns a handler that keeps the responses for the test to end. */
function holding(): { handler: Handler; held: http.ServerResponse[] } {
  const held: http.ServerResponse[] = [];
  return { handler: (_, response) => void held.push(response), held };
}

describe.concurrent.each<[string, Offer]>([
  ['serve', byServe],
  ['Fastify', byPlugin],
])('a stop with %s', (_, offer) => {
  it('lets a slow reader finish its download', async () => {
    await using one = await member();
    const report = Buffer.alloc(20e6);
    const server = await offer(one.registry, (_request, response) => response.end(report));
    const request = http.get({ host: ip, port: portOf(server), agent: false });
    const [response] = (await once(request, 'response')) as [http.IncomingMessage];
    const stopping = one.node.stop();
    await waitFor(() => !server.listening);
    expect((await buffer(response)).length).toBe(report.length);
    await stopping;
    expect(one.warnings).toEqual([]);
  });

  it('answers a running HTTP/2 request of undici, and sends GOAWAY only to the idle client', async () => {
    await using one = await member();
    const { handler, held } = holding();
    const server = await offer(one.registry, handler, true);
    const origin = `https://${ip}:${portOf(server)}`;
    const client = new Client(origin, { allowH2: true, connect: { ca: certificates.ca } });
    const answer = client.request({ method: 'POST', path: '/' }).then(({ body }) => body.text());
    const idle = http2.connect(origin, { ca: certificates.ca });
    await once(idle, 'remoteSettings');
    const response = await waitFor(() => held[0]);
    const stopping = one.node.stop();
    await Promise.all([once(idle, 'goaway'), once(idle, 'close')]);
    response.end(`HTTP/${response.req.httpVersion}`);
    expect(await answer).toBe('HTTP/2.0');
    await Promise.all([stopping, client.close()]);
    expect(one.warnings).toEqual([]);
  });

  it('tells an idle WebSocket that the server is going away', async () => {
    await using one = await member();
    const server = await offer(one.registry, holding().handler);
    const sockets = new WebSocketServer({ server: server as http.Server });
    const client = new WebSocket(`ws://${ip}:${portOf(server)}/`);
    const [[peer]] = await Promise.all([once(sockets, 'connection'), once(client, 'open')]);
    const closes = [client, peer as WebSocket].map(async (end) => (await once(end, 'close'))[0]);
    await one.node.stop();
    expect([await Promise.all(closes), one.warnings]).toEqual([[1001, 1001], []]);
  });
});

describe.concurrent('a stop', () => {
  it('lets a WebSocket get the answer to its last message', async () => {
    await using one = await member();
    const server = await byServe(one.registry, holding().handler);
    const sockets = new WebSocketServer({ server: server as http.Server });
    const url = `ws://${ip}:${portOf(server)}/`;
    const idle = new WebSocket(url);
    await once(idle, 'open');
    const asking = new WebSocket(url);
    const [[peer]] = await Promise.all([once(sockets, 'connection'), once(asking, 'open')]);
    const messages: string[] = [];
    asking.on('message', (message: Buffer) => messages.push(message.toString()));
    asking.send('question');
    await once(peer as WebSocket, 'message');
    const ended = Promise.all([one.node.stop(), once(asking, 'close')]);
    await once(idle, 'close');
    (peer as WebSocket).send('answer');
    await ended;
    expect([messages, one.warnings]).toEqual([['answer'], []]);
  });

  it.each<[string, () => net.Server, string]>([
    ['HTTP/2', () => http2.createServer(), 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0'],
    [
      'WebSocket',
      () => http.createServer().on('upgrade', (_, socket) => socket.write('HTTP/1.1 101\r\n\r\n')),
      'GET / HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: WebSocket\r\n\r\n',
    ],
  ])('does not wait for an idle %s client that never hangs up', async (_, create, sent) => {
    await using one = await member();
    const server = create();
    const served = await one.registry.serve('web', server.listen(0, ip), options);
    const socket = net.connect({ host: ip, port: portOf(server), allowHalfOpen: true });
    socket.write(sent, 'latin1');
    await once(socket, 'data');
    // With this timeout, a stop that waits for the client fails the test.
    await served.stop({ timeoutMs: 600_000 });
    socket.destroy();
    expect(one.warnings).toEqual([]);
  });

  it('sends GOAWAY to an HTTP/2 client that is never idle', async () => {
    await using one = await member();
    const { handler, held } = holding();
    const server = await byServe(one.registry, handler, true);
    const session = http2.connect(`https://${ip}:${portOf(server)}`, { ca: certificates.ca });
    const first = text(session.request());
    await waitFor(() => held[0]);
    const stopping = one.node.stop();
    await waitFor(() => {
      // A request that crosses the GOAWAY is refused, which tells a client that it can send the request elsewhere.
      if (!session.closed) text(session.request()).catch(() => undefined);
      return session.closed;
    });
    for (const response of held) response.end('done');
    expect(await first).toBe('done');
    await stopping;
    expect(one.warnings).toEqual([]);
  });

  it.each([[{ ':status': 201 }], [[':status', '201']]])(
    'asks an HTTP/2 client for a new connection, beside the headers %j',
    async (headers) => {
      await using one = await member();
      const server = http2
        .createServer()
        .on('stream', (stream: http2.ServerHttp2Stream) =>
          stream.respond(headers, { endStream: true }),
        );
      const handedOver = Promise.withResolvers<void>();
      const handOver = () => handedOver.promise;
      const served = await one.registry.serve('web', server.listen(0, ip), {
        ...options,
        handOver,
      });
      const address = `${ip}:${portOf(server)}`;
      const session = http2.connect(`http://${address}`);
      const answer = async () => (await once(session.request().resume(), 'response'))[0];
      expect(await answer()).not.toHaveProperty('folkmoot-draining');
      const stopping = served.stop();
      await waitFor(() => one.registry.resolve('web').length === 0);
      expect(await answer()).toMatchObject({ ':status': 201, 'folkmoot-draining': address });
      handedOver.resolve();
      session.close();
      await stopping;
    },
  );

  it('answers a request whose head is still arriving', async () => {
    await using one = await member();
    const server = await byServe(one.registry, (_, response) => response.end('hello'));
    const [slow, unused] = [net.connect(portOf(server), ip), net.connect(portOf(server), ip)];
    await Promise.all([once(slow, 'connect'), once(unused.resume(), 'connect')]);
    slow.write('GET / HTTP/1.1\r\nHost: a\r\n');
    const stopping = one.node.stop();
    await once(unused, 'close');
    slow.write('\r\n');
    expect(await text(slow)).toMatch(/^HTTP\/1.1 200 [^]*hello$/);
    await stopping;
  });

  it('answers the connections that the kernel has queued when the port closes', async () => {
    await using one = await member();
    const server = http.createServer((_, response) => response.end('hello'));
    const served = await one.registry.serve('web', server.listen(0, ip), options);
    let answers: ReturnType<typeof ask>[] = [];
    served.signal.addEventListener('abort', () => {
      answers = Array.from({ length: 20 }, () => ask(server, '/'));
    });
    await served.stop();
    expect((await Promise.all(answers)).map(({ body }) => body)).toEqual(Array(20).fill('hello'));
  });
});
