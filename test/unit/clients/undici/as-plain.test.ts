/** Situations in which the undici client must do no worse than undici's own `Agent`. */
// @module-tag io

import { AsyncLocalStorage } from 'node:async_hooks';
import { createServer as createTlsServer } from 'node:https';
import { Readable } from 'node:stream';

import {
  Agent,
  errors,
  getGlobalDispatcher,
  request,
  RetryAgent,
  setGlobalDispatcher,
} from 'undici';
import type { Dispatcher } from 'undici';
import { describe, expect, it, onTestFinished } from 'vitest';

import { registryInterceptor } from '../../../../src/clients/undici/index.ts';
import { FakeRegistry } from '../../../support/fakes/fake-registry.ts';
import { waitFor } from '../../../support/results/wait-for.ts';
import { testCertificate, testKey } from '../../../support/clients/certificate.ts';
import { closeAfterTest, dispatcherOf, get, start, url } from '../dispatchers.ts';
import { deadInstance, registryOf, served } from '../../../support/clients/servers.ts';

const breaking = () =>
  start('broken', (incoming) => incoming.resume().on('end', () => incoming.socket.destroy()));

describe('a request to a service', () => {
  it('is sent although 80 event streams are open', async () => {
    const feed = await start('feed', ({ url: path }, response) =>
      path === '/events' ? response.write('data: 1\n\n') : response.end('answered'),
    );
    const dispatcher = dispatcherOf(registryOf(feed));
    await Promise.all(Array.from({ length: 80 }, () => request(`${url}events`, { dispatcher })));
    expect(await get(dispatcher)).toBe('answered');
  });

  it('is retried by RetryAgent until the only instance has restarted', async () => {
    const one = await start('one');
    await one.kill();
    const dispatcher = dispatcherOf(registryOf(one));
    dispatcher.once('connectionError', () => one.server.listen(one.port, '127.0.0.1'));
    const retrying = new RetryAgent(dispatcher, { minTimeout: 1, maxRetries: 20 });
    expect(await (await request(url, { dispatcher: retrying })).body.text()).toBe('one');
  });

  const pairs = [
    ['if-match', 'v7'],
    ['x-role', 'reader'],
    ['x-role', 'writer'],
  ] as [string, string][];

  it.each([
    ['an iterator', () => pairs.values()],
    ['an iterable', () => ({ [Symbol.iterator]: () => pairs.values() })],
  ])('has all headers of %s in every attempt', async (_form, headers) => {
    const [broken, one] = [await breaking(), await start('one')];
    const rendezvousKey = { header: 'if-match' };
    const dispatcher = dispatcherOf(registryOf(broken, one), { rendezvousKey });
    await request(url, { dispatcher, headers: headers() });
    const sent = { 'if-match': 'v7', 'x-role': 'reader, writer' };
    expect([...broken.requests, ...one.requests]).toMatchObject([
      { headers: sent },
      { headers: sent },
    ]);
  });

  it('is not sent in clear text if its protocol is wss:', async () => {
    const one = await start('one');
    const sent = dispatcherOf(registryOf(one)).request({
      origin: 'wss://log.service.folkmoot',
      path: '/',
      method: 'GET',
    });
    await expect(sent).rejects.toMatchObject({ code: 'UND_ERR_INVALID_ARG' });
    expect(one.connections.taken).toBe(0);
  });

  it('keeps its async context in every attempt', async () => {
    const context = new AsyncLocalStorage<string>();
    const broken = await start('broken', ({ url: path, socket }, response) =>
      path === '/first' ? response.end() : socket.destroy(),
    );
    const one = await start('one');
    const seen: unknown[] = [];
    const agent = new Agent();
    const dispatcher = agent.compose(
      (dispatch) => (options, handler) => {
        seen.push(context.getStore());
        return dispatch(options, handler);
      },
      registryInterceptor(registryOf(broken, one).asRegistry()),
    );
    closeAfterTest({ [Symbol.asyncDispose]: () => dispatcher.destroy() });
    // The connection to the first instance is made in another context.
    await (await request(`http://127.0.0.1:${broken.port}/first`, { dispatcher })).body.dump();
    await waitFor(() => Object.values(agent.stats).some((pool) => 'free' in pool && pool.free > 0));
    await context.run('mine', () => request(url, { dispatcher }));
    expect(seen).toEqual([undefined, 'mine', 'mine']);
    expect(broken.connections.taken).toBe(1);
  });

  it('tries the only instance again after the default timeout for connecting', async () => {
    const one = await start('one');
    const attemptsOf = async (options: object): Promise<number> => {
      let attempts = 0;
      const connect = (_: unknown, done: (error: Error, socket: null) => void): void => {
        attempts += 1;
        setImmediate(done, new errors.ConnectTimeoutError(), null);
      };
      const dispatcher = dispatcherOf(registryOf(one), { ...options, pool: { connect } });
      await expect(request(url, { dispatcher })).rejects.toBeInstanceOf(errors.ConnectTimeoutError);
      return attempts;
    };
    expect([await attemptsOf({}), await attemptsOf({ connectTimeoutMs: 50 })]).toEqual([3, 1]);
  });

  it('verifies the certificate against the server name of the pool', async () => {
    const tls = createTlsServer({ cert: testCertificate, key: testKey }, (_, answer) =>
      answer.end('secret'),
    );
    const one = await served('one', tls, { given: { service: 'other' } });
    closeAfterTest(one);
    const connect = { ca: testCertificate, servername: 'log.service.folkmoot' };
    const dispatcher = dispatcherOf(registryOf(one), { pool: { connect } });
    expect(await get(dispatcher, 'https://other.service.folkmoot/')).toBe('secret');
  });
});

describe('a body that may be sent again', () => {
  async function put(body: unknown) {
    const [broken, one] = [await breaking(), await start('one')];
    const dispatcher = dispatcherOf(registryOf(broken, one), { retryNonIdempotent: true });
    const sent = request(url, { dispatcher, method: 'PUT', body: body as Readable });
    const outcome = await sent.then(
      ({ statusCode }) => statusCode,
      ({ code }: NodeJS.ErrnoException) => code,
    );
    return [outcome, one.bodies];
  }

  it('is not sent again if it is a stream that does not report whether it was read', async () => {
    const hidden = { value: undefined };
    const body = Readable.from(['record'], { objectMode: false });
    Object.defineProperties(body, { readableDidRead: hidden, readableAborted: hidden });
    expect(await put(body)).toEqual(['UND_ERR_SOCKET', []]);
  });

  it('is not sent again if its source has failed', async () => {
    async function* download(): AsyncGenerator<string> {
      yield 'half';
      throw Object.assign(new Error('The source broke off.'), { code: 'ECONNRESET' });
    }
    expect(await put(download())).toEqual(['ECONNRESET', []]);
  });

  it('is the same although its source fills one buffer again and again', async () => {
    function* refilled(): Generator<Buffer> {
      const buffer = Buffer.alloc(2);
      for (const letter of 'abc') yield buffer.fill(letter);
    }
    expect(await put(refilled())).toEqual([200, ['aabbcc']]);
  });
});

describe('a request to another host', () => {
  function useGlobally(dispatcher: Dispatcher): void {
    const before = getGlobalDispatcher();
    setGlobalDispatcher(dispatcher);
    onTestFinished(() => setGlobalDispatcher(before));
  }

  it('still goes through the global dispatcher that was set before', async () => {
    const [proxy, one] = [await start('proxy'), await start('one')];
    const origin = `http://127.0.0.1:${proxy.port}`;
    const agent = new Agent();
    closeAfterTest({ [Symbol.asyncDispose]: () => agent.destroy() });
    useGlobally(agent.compose((next) => (options, to) => next({ ...options, origin }, to)));
    const earlier = dispatcherOf(registryOf(one));
    setGlobalDispatcher(earlier);
    setGlobalDispatcher(dispatcherOf(registryOf(one)));
    await earlier.close();
    const answers = [url, `http://127.0.0.1:${one.port}/`].map(async (at) =>
      (await fetch(at)).text(),
    );
    expect(await Promise.all(answers)).toEqual(['one', 'proxy']);
  });

  it('ends when the dispatcher is destroyed, and the global dispatcher stays open', async () => {
    const [mute, one] = [await start('mute', () => undefined), await start('one')];
    const dispatcher = dispatcherOf(new FakeRegistry());
    const sent = request(`http://127.0.0.1:${mute.port}/`, { dispatcher });
    await waitFor(() => mute.requests.length === 1);
    const connecting = request(`http://127.0.0.1:${one.port}/`, { dispatcher });
    const outcomes = Promise.allSettled([sent, connecting]);
    await dispatcher.destroy();
    const reason = { code: 'UND_ERR_DESTROYED' };
    expect(await outcomes).toMatchObject([{ reason }, { reason }]);
    expect(await (await request(`http://127.0.0.1:${one.port}/`)).body.text()).toBe('one');
    expect(one.requests).toHaveLength(1);
  });
});

describe('a dispatcher', () => {
  it('ends a wait for an instance when it is closed, but lets a request fail over', async () => {
    const registry = new FakeRegistry();
    registry.set([await deadInstance(), (await start('one')).instance]);
    const dispatcher = dispatcherOf(registry, { waitMs: 600_000 });
    const outcomes = Promise.allSettled([
      request('http://later.service.folkmoot/', { dispatcher }),
      request(url, { dispatcher }),
    ]);
    await dispatcher.close();
    expect(await outcomes).toMatchObject([
      { reason: { code: 'UND_ERR_CLOSED' } },
      { value: { statusCode: 200 } },
    ]);
    expect([dispatcher.closed, registry.watches]).toEqual([true, 0]);
  });

  it('ends a request to an instance that has left, when it is destroyed', async () => {
    const mute = await start('mute', () => undefined);
    const registry = registryOf(mute);
    const dispatcher = dispatcherOf(registry);
    const outcome = request(url, { dispatcher }).catch((error: unknown) => error);
    await waitFor(() => mute.requests.length === 1);
    registry.set([]);
    const reason = new Error('The program stops.');
    await dispatcher.destroy(reason);
    expect(await outcome).toBe(reason);
  });

  it('emits drain after it has asked its caller to wait', async () => {
    const dispatcher = dispatcherOf(registryOf(await start('one')), { connectionsMax: 1 });
    const drained = new Promise((resolve) => dispatcher.once('drain', resolve));
    const options = { origin: new URL(url).origin, path: '/', method: 'GET' };
    const handler = { onRequestStart() {}, onResponseError() {} };
    expect(dispatcher.dispatch(options, handler)).toBe(false);
    await drained;
  });

  it('has the WebSocket limits of an Agent, or those of the option pool', () => {
    const limitsOf = (dispatcher: object): unknown => Reflect.get(dispatcher, 'webSocketOptions');
    const limited = { webSocket: { maxPayloadSize: 9 } };
    const registry = new FakeRegistry();
    expect(limitsOf(dispatcherOf(registry))).toEqual(limitsOf(new Agent()));
    for (const options of [{ pool: limited }, { others: new Agent(limited) }]) {
      expect(limitsOf(dispatcherOf(registry, options))).toMatchObject(limited.webSocket);
    }
  });
});

describe('a request that cannot begin', () => {
  const options = { origin: new URL(url).origin, path: '/', method: 'GET' };

  it('is refused while the dispatcher closes, and after it is destroyed', async () => {
    const registry = registryOf(await start('one'));
    const [closing, destroyed] = [dispatcherOf(registry), dispatcherOf(registry)];
    const ended = Promise.all([closing.close(), destroyed.destroy()]);
    await expect(closing.request(options)).rejects.toBeInstanceOf(errors.ClientClosedError);
    await expect(destroyed.request(options)).rejects.toBeInstanceOf(errors.ClientDestroyedError);
    await ended;
  });

  it('is refused if it has no handler', () => {
    const dispatcher = dispatcherOf(new FakeRegistry());
    expect(() => dispatcher.dispatch(options, null as never)).toThrow(errors.InvalidArgumentError);
  });

  it('reports the error of a callback to either kind of handler', () => {
    const error = new Error('no key');
    const rendezvousKey = () => {
      throw error;
    };
    const dispatcher = dispatcherOf(new FakeRegistry(), { rendezvousKey });
    const seen: unknown[] = [];
    dispatcher.dispatch(options, { onError: (one: Error) => seen.push(one) } as object);
    dispatcher.dispatch(options, {
      onRequestStart: () => {},
      onResponseError: (_, one) => seen.push(one),
    });
    expect(seen).toEqual([error, error]);
    expect(() => dispatcher.dispatch(options, {})).toThrow(error);
  });
});
