/** Which instance is asked next, and how many requests may wait for one. */

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import { Router } from '../../../../src/clients/routing/router.ts';
import type { Upstream } from '../../../../src/clients/routing/upstream.ts';
import { resolveClientOptions } from '../../../../src/clients/client-options.ts';
import type { ClientOptions } from '../../../../src/clients/client-options.ts';
import { FakeRegistry, instanceAt } from '../../../support/fakes/fake-registry.ts';
import { FakeNode } from '../../../support/fakes/fake-node.ts';

const host = 'log.service.folkmoot';
const waitMs = 1_000;

it('an instance that refused is asked first again as soon as it has answered', () => {
  const registry = new FakeRegistry();
  const [one, two] = [instanceAt({ port: 1 }), instanceAt({ port: 2 })];
  registry.set([one, two]);
  const router = new Router(registry.asRegistry(), resolveClientOptions({}), () => 0);
  const upstream = router.upstreamOf(host) as Upstream;
  router.ejections.add(one);
  expect(upstream.first()).toBe(two);
  router.ejections.delete(one);
  expect(upstream.first()).toBe(one);
});

describe('with the prepared queries of a real registry', () => {
  async function clusterOf(options: ClientOptions = {}) {
    const node = new FakeNode();
    const registry = await node.open();
    const router = new Router(registry, resolveClientOptions(options));
    for (const name of ['a', 'b', 'c']) node.setMember(name, 'alive');
    const chosen = (name = host): string => {
      const nodes = Array.from({ length: 200 }, () => router.upstreamOf(name)?.first()?.node);
      return [...new Set(nodes)].map(String).toSorted().join();
    };
    return { node, registry, router, chosen };
  }

  it('every change of the service applies to the next request', async () => {
    const { node, registry, chosen } = await clusterOf();
    const resolve = vi.spyOn(registry, 'resolve');
    expect(chosen()).toBe('undefined');
    node.offer('a', 'log', { port: 1 });
    node.offer('b', 'log', { port: 2 });
    node.offer('c', 'log', { port: 0 });
    expect(chosen()).toBe('a,b');
    node.setMember('a', 'suspect');
    expect(chosen('LOG.service.folkmoot.')).toBe('b');
    node.withdraw('b', 'log');
    expect(chosen()).toBe('a');
    expect(resolve).not.toHaveBeenCalled();
  });

  it.each([
    { strategy: 'random', orders: 6 },
    { strategy: 'load-aware', orders: 3 },
  ] as const)(
    '$strategy gives each of three instances one request in each round, in $orders orders',
    async ({ strategy, orders }) => {
      const { node, router } = await clusterOf({ strategy });
      for (const name of ['a', 'b', 'c']) node.offer(name, 'log', { port: 1 });
      const round = () => [1, 2, 3].map(() => String(router.upstreamOf(host)?.first()?.node));
      const rounds = Array.from({ length: 200 }, round);
      expect(new Set(rounds.map((nodes) => nodes.toSorted().join('')))).toEqual(new Set(['abc']));
      expect(new Set(rounds.map((nodes) => nodes.join(''))).size).toBe(orders);
    },
  );

  it('a dotted name means the longest service that is registered at that moment', async () => {
    const { node, chosen } = await clusterOf();
    node.offer('a', 'log', { port: 1, tags: ['v2'] });
    node.offer('b', 'log', { port: 2 });
    expect(chosen(`v2.${host}`)).toBe('a');
    node.offer('c', 'v2.log', { port: 3 });
    expect(chosen(`v2.${host}`)).toBe('c');
    node.withdraw('c', 'v2.log');
    expect(chosen(`v2.${host}`)).toBe('a');
  });

  it('an ejected instance is only used if there is no other', async () => {
    const { node, registry, router, chosen } = await clusterOf({ strategy: 'round-robin' });
    node.offer('a', 'log', { port: 1 });
    for (const instance of registry.resolve('log')) router.ejections.add(instance);
    expect(chosen()).toBe('a');
    node.offer('b', 'log', { port: 2 });
    node.offer('c', 'log', { port: 3 });
    expect(chosen()).toBe('b,c');
  });
});

describe('a request for a service without instances', () => {
  beforeEach(() => {
    vi.useFakeTimers();
  });

  afterEach(() => {
    vi.useRealTimers();
  });

  it('is refused while 1,024 requests wait, and accepted again when those have timed out', async () => {
    const options = resolveClientOptions({ waitMs });
    const upstream = new Router(new FakeRegistry().asRegistry(), options, () => 0).upstreamOf(
      host,
    ) as Upstream;
    const fault = (): Promise<unknown> =>
      upstream.wait(new AbortController().signal).catch((error: unknown) => error);
    const waiting = Array.from({ length: 1_024 }, fault);
    expect(await fault()).toMatchObject({ code: 'ERR_OVERLOAD' });
    vi.advanceTimersByTime(waitMs);
    const codes = (await Promise.all(waiting)).map((error) => (error as { code: string }).code);
    expect(new Set(codes)).toEqual(new Set(['ERR_NO_INSTANCE']));
    const later = fault();
    vi.advanceTimersByTime(waitMs);
    expect(await later).toMatchObject({ code: 'ERR_NO_INSTANCE' });
  });
});

it.each([
  [{}, true, 11],
  [{}, false, 3],
  [{ attemptsMax: 3 }, true, 3],
  [{ retryBudget: { budgetPercent: 0, minRetries: 4 } }, true, 5],
])(
  'with %j, a request whose attempts have sent nothing (%s) tries %i instances',
  (options, isSkipped, count) => {
    const registry = new FakeRegistry();
    registry.set(Array.from({ length: 20 }, (_, index) => instanceAt({ port: index + 1 })));
    const router = new Router(registry.asRegistry(), resolveClientOptions(options), () => 0);
    const upstream = router.upstreamOf(host) as Upstream;
    const earlier = [];
    for (let instance = upstream.first(); instance !== undefined;) {
      const current = { instance, isSkipped };
      instance = upstream.instead(current, earlier);
      earlier.push(current);
    }
    expect(earlier).toHaveLength(count);
  },
);
