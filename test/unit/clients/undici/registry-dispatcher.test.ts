/** Requests by undici and by fetch to services, over real connections. */
// @module-tag io

import type { RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { Readable } from 'node:stream';

import {
  Agent,
  fetch as undiciFetch,
  getGlobalDispatcher,
  request,
  setGlobalDispatcher,
} from 'undici';
import { describe, expect, it, onTestFinished } from 'vitest';

import { registryDispatcher, registryInterceptor } from '../../../../src/clients/undici/index.ts';
import { closeAfterTest, causeOf, dispatcherOf, get, start, url } from '../dispatchers.ts';
import { testCertificate, testKey } from '../../../support/clients/certificate.ts';
import { deadInstance, served } from '../../../support/clients/servers.ts';
import { FakeRegistry } from '../../../support/fakes/fake-registry.ts';
import { waitFor } from '../../../support/results/wait-for.ts';

it('a request to another host reaches `others` without the option `dispatcher`, which undici 8 refuses', async () => {
  const { instance } = await start('other');
  const seen: unknown[] = [];
  const agent = new Agent();
  onTestFinished(() => agent.close());
  const others = agent.compose((dispatch) => (options, handler) => {
    seen.push(Reflect.get(options, 'dispatcher'));
    return dispatch(options, handler);
  });
  const dispatcher = dispatcherOf(new FakeRegistry(), { others });
  const { body } = await request(`http://${instance.address}:${instance.port}/`, { dispatcher });
  expect(await body.text()).toBe('other');
  expect(seen).toEqual([undefined]);
});

describe('a request to a service', () => {
  it('goes to an instance by undici fetch, by Node’s own fetch and by undici request', async () => {
    const one = await start('one');
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    const dispatcher = dispatcherOf(registry);

    expect(await get(dispatcher)).toBe('one');
    // Node's types know the dispatcher of the undici inside Node only.
    const init = { dispatcher, method: 'POST', body: 'by Node' } as unknown as RequestInit;
    expect(await (await fetch(`${url}path?query=1`, init)).text()).toBe('one');
    const { body } = await request(url, { dispatcher, method: 'PUT', body: 'by request' });
    expect(await body.text()).toBe('one');

    expect(one.requests.map(({ method, url: path }) => `${method} ${path}`)).toEqual([
      'GET /',
      'POST /path?query=1',
      'PUT /',
    ]);
    expect(one.bodies).toEqual(['', 'by Node', 'by request']);
  });

  it('is found by fetch without naming the dispatcher, once it is the global one', async () => {
    const one = await start('one');
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    const before = getGlobalDispatcher();
    setGlobalDispatcher(dispatcherOf(registry));
    try {
      expect(await (await fetch(url)).text()).toBe('one');
      expect(await (await undiciFetch(url)).text()).toBe('one');
      expect(await (await fetch(`http://127.0.0.1:${one.port}/`)).text()).toBe('one');
    } finally {
      setGlobalDispatcher(before);
    }
  });

  it('leaves other hosts alone', async () => {
    const one = await start('one');
    const dispatcher = dispatcherOf(new FakeRegistry());
    expect(await get(dispatcher, `http://127.0.0.1:${one.port}/`)).toBe('one');
    expect(one.requests[0]?.headers.host).toBe(`127.0.0.1:${one.port}`);
    expect(dispatcher.pools).toBe(0);
  });

  it('goes through an agent of the user’s own by the interceptor', async () => {
    const one = await start('one');
    const registry = new FakeRegistry();
    registry.set([await deadInstance(), one.instance]);
    const agent = new Agent();
    closeAfterTest({ [Symbol.asyncDispose]: () => agent.destroy() });
    const dispatcher = agent.compose(registryInterceptor(registry.asRegistry()));
    expect(await (await undiciFetch(url, { dispatcher })).text()).toBe('one');
  });

  it('selects a tag by the label before the service name, and may have another suffix', async () => {
    const [one, two] = [
      await start('one', undefined, { tags: ['v1.2'] }),
      await start('two', undefined, { tags: ['v2'] }),
    ];
    const registry = new FakeRegistry();
    registry.set([one.instance, two.instance]);
    expect(await get(dispatcherOf(registry), 'http://v2.log.service.folkmoot/')).toBe('two');
    const consul = dispatcherOf(registry, { suffix: 'service.consul' });
    expect(await get(consul, 'http://v1.2.LOG.service.consul:8080/')).toBe('one');
  });

  it('keeps the host of the URL, or uses the configured host', async () => {
    const one = await start('one');
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    await get(dispatcherOf(registry));
    await get(dispatcherOf(registry, { host: 'instance' }));
    await get(dispatcherOf(registry, { host: ({ node }, { service }) => `${node}.${service}` }));
    await request(url, { dispatcher: dispatcherOf(registry), headers: { Host: 'my.own' } });
    await request(url, { dispatcher: dispatcherOf(registry), headers: ['x-a', '1'] });
    await get(dispatcherOf(registry), 'http://log.service.folkmoot:8080/');
    expect(one.requests.map(({ headers }) => headers.host)).toEqual([
      'log.service.folkmoot',
      `127.0.0.1:${one.port}`,
      'one.log',
      'my.own',
      'log.service.folkmoot',
      'log.service.folkmoot:8080',
    ]);
  });

  it('is placed by the strategy, and by a key from a header or a function', async () => {
    const [one, two] = [await start('one'), await start('two')];
    const registry = new FakeRegistry();
    registry.set([one.instance, two.instance]);
    const inTurn = dispatcherOf(registry, { strategy: 'round-robin' });
    expect([await get(inTurn), await get(inTurn), await get(inTurn)]).toEqual([
      'two',
      'one',
      'two',
    ]);

    const strategy = 'rendezvous';
    const byHeader = dispatcherOf(registry, { strategy, rendezvousKey: { header: 'X-Tenant' } });
    const ask = async (tenant: string): Promise<string> => {
      const headers = { 'x-tenant': tenant };
      return (await undiciFetch(url, { dispatcher: byHeader, headers })).text();
    };
    expect([await ask('aa'), await ask('a'), await ask('aa')]).toEqual(['one', 'two', 'one']);
    const byPath = dispatcherOf(registry, { rendezvousKey: ({ path }) => path });
    expect(await get(byPath, `${url}a`)).toBe('one');
    expect(registry.resolved.map(({ key }) => key).slice(-4)).toEqual(['aa', 'a', 'aa', '/a']);
    // Without a key: any one.
    expect(await get(byHeader)).toBe('one');
    expect(registry.resolved.at(-1)).toEqual({ hasPort: true, strategy: 'weighted' });
  });

  it('follows instances that come and go', async () => {
    const [one, two] = [await start('one'), await start('two')];
    const registry = new FakeRegistry();
    const dispatcher = dispatcherOf(registry);
    registry.set([one.instance]);
    expect(await get(dispatcher)).toBe('one');
    registry.set([two.instance]);
    expect(await get(dispatcher)).toBe('two');
    expect(dispatcher.pools).toBe(1);
    await waitFor(() => one.connections.open.size === 0, {
      describe: 'the connection to the one that went is closed',
    });
    registry.set([]);
    await waitFor(() => two.connections.open.size === 0, { describe: 'and the other one' });
    expect(dispatcher.pools).toBe(0);
    expect(registry.watches).toBe(0);
  });

  it('lets a request under way end when its instance goes', async () => {
    const registry = new FakeRegistry();
    const slow = await start('slow', (_request, response) => {
      response.write('first, ');
      registry.set([]);
      setImmediate(() => response.end('second'));
    });
    registry.set([slow.instance]);
    expect(await get(dispatcherOf(registry))).toBe('first, second');
  });

  it('reuses connections, and stays within their limit', async () => {
    const one = await start('one');
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    const dispatcher = dispatcherOf(registry, { connectionsMax: 2 });
    for (let at = 0; at < 5; at += 1) await get(dispatcher);
    // Fetch has the whole body a moment before undici has its connection back.
    expect(one.connections.taken).toBeLessThanOrEqual(2);
    await Promise.all(Array.from({ length: 20 }, () => get(dispatcher)));
    expect(one.connections.taken).toBe(2);
  });

  it('is spread over all instances but the dead one when 200 run at once', async () => {
    const servers = [await start('one'), await start('two'), await start('three')];
    const registry = new FakeRegistry();
    registry.set([...servers.map((server) => server.instance), await deadInstance()]);
    const dispatcher = dispatcherOf(registry, { strategy: 'round-robin', connectionsMax: 8 });
    const answers = await Promise.all(Array.from({ length: 200 }, () => get(dispatcher)));
    for (const { name, connections, requests } of servers) {
      expect(answers.filter((answer) => answer === name)).toHaveLength(requests.length);
      expect(requests.length).toBeGreaterThan(40);
      expect(connections.taken).toBeLessThanOrEqual(8);
    }
  });

  it('is refused when too many are under way', async () => {
    const held: (() => void)[] = [];
    const one = await start('one', (_request, response) => held.push(() => response.end('held')));
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    const dispatcher = dispatcherOf(registry, { requestsMax: 1 });
    const first = get(dispatcher);
    expect(await causeOf(get(dispatcher))).toMatchObject({
      code: 'ERR_OVERLOAD',
      details: { limit: 'requestsMax', max: 1 },
    });
    await waitFor(() => held.length === 1, { describe: 'the first one arrives' });
    held[0]?.();
    expect(await first).toBe('held');
    one.requests.length = 0;
    const second = get(dispatcher);
    await waitFor(() => held.length === 2, { describe: 'there is room again' });
    held[1]?.();
    expect(await second).toBe('held');
  });
});

describe('a request by https', () => {
  it('verifies the certificate by the name of the service, or by a configured name', async () => {
    const listener: RequestListener = (_request, response) => response.end('secret');
    const one = await served(
      'one',
      createTlsServer({ key: testKey, cert: testCertificate }, listener),
    );
    closeAfterTest(one);
    const registry = new FakeRegistry();
    registry.set([await deadInstance(), one.instance]);
    const pool = { connect: { ca: testCertificate } };
    const secure = url.replace('http:', 'https:');
    expect(await get(dispatcherOf(registry, { pool }), secure)).toBe('secret');
    const other = dispatcherOf(registry, { pool, servername: 'other.name' });
    const error = await causeOf(get(other, secure));
    expect(error.code).toBe('ERR_TLS_CERT_ALTNAME_INVALID');
    expect(error.message).toContain('ERR_TLS_CERT_ALTNAME_INVALID');
  });
});

describe('a body that streams', () => {
  it('is sent and received in chunks, with backpressure', async () => {
    const echo = await start('echo', (incoming, response) => {
      incoming.pipe(response);
    });
    const registry = new FakeRegistry();
    registry.set([await deadInstance(), echo.instance]);
    const dispatcher = dispatcherOf(registry);
    const pieces = Array.from({ length: 200 }, (_, at) => `${at} `.repeat(2_000));
    const { body } = await request(url, {
      dispatcher,
      method: 'POST',
      body: Readable.from(pieces),
    });
    let text = '';
    for await (const chunk of body) text += String(chunk);
    expect(text).toBe(pieces.join(''));
  });
});

describe('a dispatcher', () => {
  it('ends requests under way before it is closed, and takes none afterwards', async () => {
    const held: (() => void)[] = [];
    const one = await start('one', (_request, response) => held.push(() => response.end('done')));
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    const dispatcher = dispatcherOf(registry);
    const answer = get(dispatcher);
    await waitFor(() => held.length === 1, { describe: 'the request arrives' });
    const closed = dispatcher.close();
    held[0]?.();
    expect(await answer).toBe('done');
    await closed;
    expect(registry.watches).toBe(0);
    expect(await causeOf(get(dispatcher))).toMatchObject({ code: 'UND_ERR_DESTROYED' });
  });

  it('can be composed further', async () => {
    const one = await start('one');
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    const seen: string[] = [];
    const composed = dispatcherOf(registry).compose((dispatch) => (options, handler) => {
      seen.push(String(options.origin));
      return dispatch(options, handler);
    });
    expect(await (await undiciFetch(url, { dispatcher: composed })).text()).toBe('one');
    expect(seen).toEqual(['http://log.service.folkmoot']);
    await composed.close();
  });

  it('refuses options that are not valid, and says which', () => {
    const registry = new FakeRegistry().asRegistry();
    for (const option of ['attemptsMax', 'connectionsMax', 'requestsMax', 'connectTimeoutMs']) {
      expect(() => registryDispatcher(registry, { [option]: 0 })).toThrow(option);
    }
    for (const option of ['ejectMs', 'waitMs', 'replayBytesMax']) {
      expect(() => registryDispatcher(registry, { [option]: -1 })).toThrow(option);
    }
  });
});
