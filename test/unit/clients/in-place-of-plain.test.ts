/** Folkmoot's agents and dispatchers can replace the plain ones: globally, as a base class, or for a single request. */
// @module-tag io

import { once } from 'node:events';
import http from 'node:http';
import type { ClientRequest, IncomingMessage } from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

import { tap } from 'rxjs';
import { Agent, getGlobalDispatcher, interceptors, request, setGlobalDispatcher } from 'undici';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import type { ClientOptions, ServiceReader } from '../../../src/clients/client-options.ts';
import { RegistryAgent, RegistryHttpsAgent } from '../../../src/clients/http/index.ts';
import { registryDispatcher, registryInterceptor } from '../../../src/clients/undici/index.ts';
import { seededRandom } from '../../../src/utils/random.ts';
import type { ChangeSet, WatchOptions } from '../../../src/registry/api.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { FakeNode } from '../../support/fakes/fake-node.ts';
import { testCertificate, testKey } from '../../support/clients/certificate.ts';
import { closeAfterTest, dispatcherOf, start, url } from './dispatchers.ts';
import { registryOf, served } from '../../support/clients/servers.ts';
import type { TestServer } from '../../support/clients/servers.ts';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

async function answerOf(sent: ClientRequest): Promise<string> {
  const [response] = await once(sent, 'response');
  return text(response as IncomingMessage);
}

const bodyOf = async (at: string, dispatcher = getGlobalDispatcher()): Promise<string> =>
  (await request(at, { dispatcher })).body.text();

describe.each([
  { scheme: 'http', module: http, Base: RegistryAgent },
  {
    scheme: 'https',
    module: https as unknown as typeof http,
    Base: RegistryHttpsAgent as unknown as typeof RegistryAgent,
  },
])('an agent for $scheme', ({ scheme, module, Base }) => {
  const tls = { ca: testCertificate, servername: new URL(url).host };

  /** Answers with its name, and with the request's header `Connection`. */
  async function serve(name: string, zone = ''): Promise<TestServer> {
    const server = module.createServer(
      { cert: testCertificate, key: testKey } as object,
      ({ headers }, response) => response.end(`${name} ${headers.connection}`),
    );
    const running = await served(name, server, { given: { zone } });
    closeAfterTest(running);
    return running;
  }

  function useGlobally(agent: http.Agent): void {
    const before = module.globalAgent;
    module.globalAgent = agent;
    onTestFinished(() => {
      module.globalAgent = before;
      agent.destroy();
    });
  }

  class Subclass extends Base {
    readonly #hosts: unknown[] = [];

    get hosts(): readonly unknown[] {
      return this.#hosts;
    }

    override addRequest(sent: ClientRequest, options: http.ClientRequestArgs): void {
      this.#hosts.push(options.host);
      super.addRequest(sent, options);
    }
  }

  describe.each([
    ['as the global one', Base],
    ['subclassed, as the global one', Subclass],
  ])('%s', (_, Class) => {
    it.each([
      [{}, 'keep-alive'],
      [{ agent: false }, 'close'],
    ])('reaches services and other hosts with %j', async (options, connection) => {
      const [far, near] = [await serve('far', 'b'), await serve('near', 'a')];
      useGlobally(new Class(registryOf(far, near).asRegistry(), { zone: 'a', suffix: 'mesh' }));
      const ask = (host: string) =>
        answerOf(module.get(`${scheme}://${host}/`, { ...tls, ...options }));
      for (let count = 0; count < 4; count += 1)
        expect(await ask('log.mesh')).toBe(`near ${connection}`);
      expect(await ask(`127.0.0.1:${far.port}`)).toBe(`far ${connection}`);
    });
  });

  it('calls the methods of a subclass', async () => {
    const agent = new Subclass(registryOf(await serve('one')).asRegistry(), { keepAlive: false });
    const sent = module.get(url.replace('http', scheme), { ...tls, agent });
    expect([await answerOf(sent), agent.hosts]).toEqual(['one close', [tls.servername]]);
  });

  it('still demands a registry if it is not the global one', () => {
    expect(() => new Base(undefined as never)).toThrow(/registry/);
  });
});

it.each(['close', 'destroy'] as const)(
  'the global dispatcher reaches other hosts after the %s of an earlier one with interceptors',
  async (end) => {
    const one = await start('one');
    const before = getGlobalDispatcher();
    onTestFinished(() => setGlobalDispatcher(before));
    const earlier = dispatcherOf(registryOf(one)).compose(interceptors.retry());
    setGlobalDispatcher(earlier);
    setGlobalDispatcher(dispatcherOf(registryOf(one)));
    await earlier[end]();
    expect(await bodyOf(`http://127.0.0.1:${one.port}/`)).toBe('one');
  },
);

describe.each<[string, (registry: ServiceReader, options: ClientOptions) => Promise<string>]>([
  ['a dispatcher', (registry, options) => bodyOf(url, registryDispatcher(registry, options))],
  [
    'an interceptor',
    (registry, options) => bodyOf(url, new Agent().compose(registryInterceptor(registry, options))),
  ],
  [
    'an agent',
    (registry, options) => answerOf(http.get(url, { agent: new RegistryAgent(registry, options) })),
  ],
])('%s that is made for one request, and dropped,', (_, askOnce) => {
  /** Returns a real registry of these servers, and counts its open watches. */
  async function watchedRegistryOf(...servers: readonly TestServer[]) {
    const node = new FakeNode();
    const registry = await node.open();
    closeAfterTest(registry);
    for (const { name, port } of servers) {
      node.setMember(name, 'alive', '127.0.0.1');
      node.offer(name, 'log', { address: '127.0.0.1', port });
    }
    const watches = { open: 0 };
    const count = tap<ChangeSet>({
      subscribe: () => (watches.open += 1),
      finalize: () => (watches.open -= 1),
    });
    const watch = registry.watch.bind(registry);
    Object.assign(registry, {
      watch: (service: string, options?: WatchOptions) => watch(service, options).pipe(count),
    });
    return { registry, watches };
  }

  it.each(['load-aware', 'round-robin', 'random', 'weighted'] as const)(
    'does not always choose the same instance with the strategy %s',
    async (strategy) => {
      using _seeded = vi.spyOn(Math, 'random').mockImplementation(seededRandom(1));
      const { registry } = await watchedRegistryOf(await start('a'), await start('b'));
      const names = new Set<string>();
      for (let count = 0; count < 20; count += 1) names.add(await askOnce(registry, { strategy }));
      expect(names).toEqual(new Set(['a', 'b']));
    },
  );

  it('is freed once its connection has ended, also with slow start', async () => {
    const one = await start('one');
    const { registry, watches } = await watchedRegistryOf(one);
    expect(await askOnce(registry, { slowStart: true })).toBe('one');
    expect(watches.open).toBeGreaterThan(0);
    await one.kill();
    await waitFor(() => (collect(), watches.open === 0));
  });
});

it('a dropped dispatcher still closes its connection to an instance that goes', async () => {
  const one = await start('one');
  one.server.keepAliveTimeout = 600_000;
  const registry = registryOf(one);
  await bodyOf(url, registryDispatcher(registry.asRegistry()));
  // A weak reference holds its target until the end of the turn.
  await nextTurn();
  collect();
  registry.set([]);
  await waitFor(() => one.connections.open.size === 0);
});
