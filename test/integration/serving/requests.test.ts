/** What a served server does for its requests while it runs: idle timeouts, its check under SNI, and deadlines. */

import { once } from 'node:events';
import type { EventEmitter } from 'node:events';
import * as http from 'node:http';
import * as http2 from 'node:http2';
import type { ServerHttp2Stream } from 'node:http2';
import * as https from 'node:https';
import * as net from 'node:net';
import { text } from 'node:stream/consumers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { createSecureContext } from 'node:tls';

import Fastify from 'fastify';
import folkmoot from 'folkmoot/fastify';
import { RegistryHttpsAgent, timeLeftMs } from 'folkmoot/http';
import type { Registry } from 'folkmoot/registry';
import { describe, expect, it } from 'vitest';

import { certificates } from '../../support/tls/certificates.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { ip, member, portOf } from './member.ts';

describe('the idle timeout of a served server', () => {
  const request = 'GET / HTTP/1.1\r\nHost: a\r\n\r\n';

  /** Returns both ends of a connection that has had one request, unless it is new. */
  async function idleConnection(registry: Registry, isNew = false) {
    const server = http.createServer({ keepAliveTimeout: 600_000 }, (_, answer) =>
      answer.end('hi'),
    );
    await registry.serve('web', server.listen(0, ip), { check: false });
    const client = net.connect(portOf(server), ip);
    const [accepted] = (await once(server, 'connection')) as [net.Socket];
    if (isNew) await waitFor(() => !client.connecting);
    else {
      client.write(request);
      await once(client, 'data');
    }
    await nextTurn();
    return { server, client, accepted };
  }

  it.each(['used', 'new'])(
    'spares a request that arrived on a %s connection while the event loop was blocked',
    async (age) => {
      await using one = await member();
      const { client, accepted } = await idleConnection(one.registry, age === 'new');
      // The timer becomes due during the block, and the timers run before the sockets are read.
      accepted.setTimeout(1);
      client.write(request.replace('Host', 'Connection: close\r\nHost'));
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
      expect(await text(client)).toMatch(/^HTTP\/1.1 200 [^]*hi$/);
    },
  );

  it('closes a connection that is really idle', async () => {
    await using one = await member();
    const { client, accepted } = await idleConnection(one.registry);
    accepted.setTimeout(1);
    expect(await text(client)).toBe('');
  });

  it("leaves the connection to the application's timeout listener", async () => {
    await using one = await member();
    const { server, accepted } = await idleConnection(one.registry);
    accepted.setTimeout(1);
    expect(await once(server, 'timeout')).toEqual([accepted]);
    expect(accepted.destroyed).toBe(false);
  });
});

describe.concurrent('a server without a default certificate', () => {
  const context = createSecureContext(certificates.server);

  it.each<[string, () => https.Server]>([
    [
      'SNICallback',
      () =>
        https.createServer({
          SNICallback: (name, give) =>
            name === 'localhost' ? give(null, context) : give(new Error('unknown name')),
        }),
    ],
    [
      'addContext',
      () => {
        const server = https.createServer();
        server.addContext('localhost', certificates.server);
        return server;
      },
    ],
  ])('is healthy and can be called by name, with %s', async (_, create) => {
    await using one = await member();
    const server = create().on('request', (_request, response) => response.end('hello'));
    await one.registry.serve('web', server.listen(0, ip));
    await one.registry.waitFor('web', { signal: AbortSignal.timeout(20_000) });
    const agent = new RegistryHttpsAgent(one.registry, { ca: certificates.ca });
    const request = https.get('https://web.service.folkmoot/', { agent, servername: 'localhost' });
    const [response] = (await once(request, 'response')) as [http.IncomingMessage];
    expect(await text(response)).toBe('hello');
    agent.destroy();
  });
});

describe.concurrent("the caller's deadline", () => {
  const headers = { 'x-envoy-expected-rq-timeout-ms': '600000' };
  const options = { deadlines: true, drainGraceMs: 0, check: false } as const;

  /** Returns a handler that notes in which of its callbacks a deadline holds. */
  function noting() {
    const seen: Record<string, boolean> = {};
    const note = (name: string) => () => void (seen[name] = timeLeftMs() <= 600_000);
    const handler = (request: EventEmitter, response: Pick<http.ServerResponse, 'end' | 'on'>) => {
      note('handler')();
      request.on('data', note('data')).on('end', note('end'));
      request.on('end', () => response.end());
      response.on('close', note('close'));
    };
    return { seen, handler };
  }

  /** Sends the body only after the handler has returned, and returns what the handler saw. */
  async function post(request: NodeJS.WritableStream, seen: Record<string, boolean>) {
    await waitFor(() => 'handler' in seen);
    request.end('body');
    await waitFor(() => 'close' in seen);
    const result = { ...seen };
    for (const name of Object.keys(seen)) delete seen[name];
    return result;
  }

  const everywhere = (holds: boolean) => ({
    handler: holds,
    data: holds,
    end: holds,
    close: holds,
  });

  it.each(['serve', 'Fastify'])(
    'holds in every callback of its request only, with %s',
    async (by) => {
      await using one = await member();
      const { seen, handler } = noting();
      const app = Fastify();
      const server = by === 'serve' ? http.createServer(handler).listen(0, ip) : app.server;
      if (by === 'serve') await one.registry.serve('web', server, options);
      else {
        await app.register(folkmoot, { registry: one.registry, service: 'web', ...options });
        app.addContentTypeParser('*', (_request, _body, done) => done(null));
        app.post('/', (request, reply) => handler(request.raw, reply.hijack().raw));
        await app.listen({ host: ip, port: 0 });
      }
      const agent = new http.Agent({ keepAlive: true, maxSockets: 1 });
      const begin = (given: http.OutgoingHttpHeaders) => {
        const target = { host: ip, port: portOf(server), method: 'POST', agent, headers: given };
        const request = http.request(target, (response) => response.resume());
        request.flushHeaders();
        return request;
      };
      expect(await post(begin(headers), seen)).toEqual(everywhere(true));
      expect(await post(begin({}), seen)).toEqual(everywhere(false));
    },
  );

  it.each(['request', 'stream'])('holds in the callbacks of an HTTP/2 %s only', async (event) => {
    await using one = await member();
    const { seen, handler } = noting();
    const server = http2.createServer();
    if (event === 'request') server.on('request', handler as never);
    else {
      server.on('stream', (stream: ServerHttp2Stream) => {
        stream.respond();
        handler(stream, stream as never);
      });
    }
    await one.registry.serve('web', server.listen(0, ip), options);
    const session = http2.connect(`http://${ip}:${portOf(server)}`);
    const begin = (given: object) => session.request({ ':method': 'POST', ...given }).resume();
    expect(await post(begin(headers), seen)).toEqual(everywhere(true));
    expect(await post(begin({}), seen)).toEqual(everywhere(false));
  });
});
