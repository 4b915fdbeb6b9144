/** The dispatcher works with undici's retries, redirects and upgrades. */
// @module-tag io

import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';

import { fetch as undiciFetch, interceptors, request, RetryAgent, upgrade } from 'undici';
import type { Dispatcher } from 'undici';
import { beforeEach, describe, expect, it } from 'vitest';

import { FakeRegistry } from '../../../support/fakes/fake-registry.ts';
import { dispatcherOf, start, url } from '../dispatchers.ts';
import type { TestServer } from '../../../support/clients/servers.ts';

const retry = { maxRetries: 2, minTimeout: 1, timeoutFactor: 1 };

describe('a dispatcher with retries', () => {
  let server: TestServer;
  let dispatcher: Dispatcher;

  const answering = async (
    ...answers: ((request: IncomingMessage) => { status?: number; body?: string })[]
  ): Promise<void> => {
    server = await start('flaky', (incoming, response) => {
      const { status = 200, body = 'ok' } = answers[server.requests.length - 1]?.(incoming) ?? {};
      incoming.resume().on('end', () => response.writeHead(status).end(body));
    });
    const registry = new FakeRegistry();
    registry.set([server.instance]);
    // A retry begins before the request that it repeats is over: it takes no place of its own.
    dispatcher = dispatcherOf(registry, { requestsMax: 1 });
  };

  beforeEach(() => answering(() => ({ status: 503 })));

  it('returns the response that follows a retried status', async () => {
    const composed = dispatcher.compose(interceptors.retry(retry));
    const response = await undiciFetch(url, { dispatcher: composed });
    expect([response.status, await response.text()]).toEqual([200, 'ok']);
    expect(server.requests).toHaveLength(2);
  });

  it('also retries through RetryAgent with throwOnError: false', async () => {
    const options = { ...retry, throwOnError: false };
    const agent = new RetryAgent(dispatcher, options);
    const { statusCode } = await request(url, { dispatcher: agent, method: 'PUT', body: 'x' });
    expect(statusCode).toBe(200);
  });

  it('fails when all retries are used up', async () => {
    await answering(...Array.from({ length: 9 }, () => () => ({ status: 503 })));
    const composed = dispatcher.compose(interceptors.retry(retry));
    await expect(request(url, { dispatcher: composed })).rejects.toMatchObject({ statusCode: 503 });
  });
});

describe('a dispatcher', () => {
  it('follows redirects of a service to itself', async () => {
    const server = await start('one', ({ url: path = '', headers }, response) => {
      const location = `http://${headers.host}/there`;
      if (path === '/') response.writeHead(302, { location }).end();
      else response.end(path);
    });
    const registry = new FakeRegistry();
    registry.set([server.instance]);
    const dispatcher = dispatcherOf(registry);
    const composed = dispatcher.compose(interceptors.redirect({ maxRedirections: 2 }));
    expect(await (await undiciFetch(url, { dispatcher })).text()).toBe('/there');
    expect(await (await request(url, { dispatcher: composed })).body.text()).toBe('/there');
  });

  it('hands over connections that are upgraded', async () => {
    const server = await start('one');
    server.server.on('upgrade', (_request, socket) => {
      socket.write(
        'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n',
      );
      socket.pipe(socket);
    });
    const registry = new FakeRegistry();
    registry.set([server.instance]);
    const { socket } = await upgrade(url, { dispatcher: dispatcherOf(registry), protocol: 'echo' });
    Readable.from(['hello']).pipe(socket);
    expect(await text(socket)).toBe('hello');
  });
});
