/** Which instance the balancer chooses, checked by counting the calls that each one gets. */

import { expect, it, onTestFinished, vi } from 'vitest';

import type { Upstream } from '../../../../src/clients/routing/upstream.ts';
import { resolveClientOptions } from '../../../../src/clients/client-options.ts';
import type { ClientOptions } from '../../../../src/clients/client-options.ts';
import { Router } from '../../../../src/clients/routing/router.ts';
import type { AttemptResult } from '../../../../src/clients/balancing/measurement.ts';
import { seededRandom } from '../../../../src/utils/random.ts';
import type { ServiceInstance } from '../../../../src/registry/api.ts';
import { FakeNode } from '../../../support/fakes/fake-node.ts';
import { offer, play, shareOf, since } from '../../../support/clients/fleet.ts';

/** The registry's own zone is the empty one. */
async function clientOf(options: ClientOptions = {}, zones = ['', '', '', '']) {
  const node = new FakeNode();
  const registry = await node.open();
  onTestFinished(() => registry.close());
  for (const [index, zone] of zones.entries()) offer(node, index, { zone });
  const clock = { now: 0 };
  const router = new Router(
    registry,
    resolveClientOptions(options),
    () => clock.now,
    seededRandom(1),
  );
  const upstream = router.upstreamOf('web.service.folkmoot') as Upstream;
  const at = (index: number) =>
    registry.resolve('web').find(({ port }) => port === index + 1) as ServiceInstance;
  /** Sends requests of 1 ms, one at a time, and counts them by instance. Without a result, a request stays open. */
  const send = (
    count: number,
    resultOf: (index: number) => AttemptResult | undefined = () => 'success',
  ) => {
    const counts = registry.resolve('web').map(() => 0);
    for (let call = 0; call < count; call += 1) {
      const instance = upstream.first() as ServiceInstance;
      const measurement = upstream.balancer.begin(instance);
      const result = resultOf(instance.port - 1);
      clock.now += 1;
      if (result !== undefined) measurement?.end(result);
      counts[instance.port - 1]! += 1;
    }
    return counts;
  };
  return { node, registry, clock, router, upstream, at, send };
}

it('open streams are load at first, but do not starve their instance', async () => {
  const { clock, upstream, at, send } = await clientOf();
  send(40);
  for (let stream = 0; stream < 20; stream += 1) upstream.balancer.begin(at(0))?.answered();
  expect(send(8)[0]).toBe(0);
  clock.now += 100;
  expect(send(100)[0]).toBeGreaterThanOrEqual(25);
});

it('a long poll does not starve its instance', async () => {
  const { clock, upstream, at, send } = await clientOf();
  send(40);
  upstream.balancer.begin(at(0));
  clock.now += 100;
  expect(send(100)[0]).toBe(25);
});

it.each([
  { isAnswered: true, count: 10 },
  { isAnswered: false, count: 0 },
])('a timeout event is an error unless a response follows (%j)', async ({ isAnswered, count }) => {
  const { upstream, at, send } = await clientOf();
  send(40);
  for (let call = 0; call < 4; call += 1) {
    const measurement = upstream.balancer.begin(at(0));
    measurement?.timedOut();
    if (isAnswered) measurement?.answered();
    measurement?.end('unknown');
  }
  expect(send(40)[0]).toBe(count);
});

it('a burst that is chosen before any of it is sent does not all go to the idle instance', async () => {
  const { upstream, at, send } = await clientOf();
  send(40);
  for (const index of [1, 2, 3]) upstream.balancer.begin(at(index));
  const burst = Array.from({ length: 101 }, () => upstream.first());
  expect(burst.filter((one) => one === at(0))).toHaveLength(26);
});

it('an instance that rejects requests at once gets no more than its share', async () => {
  const { send } = await clientOf();
  send(40, (index) => (index === 0 ? 'rejected' : 'success'));
  expect(send(40, (index) => (index === 0 ? 'rejected' : undefined))[0]).toBe(10);
});

it('an instance that hangs gets only probes, and is reported as slow', async () => {
  const { registry, clock, at, send } = await clientOf();
  const add = vi.spyOn(Reflect.get(registry, 'avoidances'), 'add');
  send(40);
  for (let probe = 0; probe < 3; probe += 1) {
    expect(send(200, (index) => (index === 0 ? undefined : 'success'))[0]).toBe(
      probe === 0 ? 2 : 1,
    );
    clock.now += 5_000;
  }
  expect(add).toHaveBeenLastCalledWith(at(0), 'slow', expect.any(WeakRef), expect.any(Number));
});

it.each([
  { refusing: [0], counts: [0, 40, 40, 40] },
  { refusing: [0, 1, 2], counts: [30, 30, 30, 30] },
  { refusing: [0, 1, 2, 3], counts: [30, 30, 30, 30] },
])(
  'a second after $refusing have refused, the shares are $counts',
  async ({ refusing, counts }) => {
    const { clock, router, at, send } = await clientOf();
    send(4);
    for (const index of refusing) router.ejections.add(at(index));
    router.ejections.delete(at(3));
    clock.now += 1_000;
    expect(send(120)).toEqual(counts);
  },
);

it('a key returns to its owner a second after a refused connection', async () => {
  const { clock, router, upstream } = await clientOf();
  const owner = upstream.first('key') as ServiceInstance;
  router.ejections.add(owner);
  expect(upstream.first('key')).not.toBe(owner);
  clock.now += 1_000;
  expect(upstream.first('key')).toBe(owner);
});

it('zone-first skips a failing instance, and leaves the zone only if all fail there', async () => {
  const { send } = await clientOf({ strategy: 'zone-first' }, ['', '', 'b', 'b']);
  expect(send(40, (index) => (index < 1 ? 'failure' : 'success'))).toEqual([4, 36, 0, 0]);
  expect(send(44, (index) => (index < 2 ? 'failure' : 'success'))).toEqual([0, 4, 20, 20]);
});

it('with preferZone and zone-first, calls take turns in the preferred zone, then in their own, then elsewhere', async () => {
  const { send } = await clientOf({ strategy: 'zone-first', preferZone: 'a' }, ['a', '', '', 'b']);
  expect(send(44, (index) => (index < 1 ? 'failure' : 'success'))).toEqual([4, 20, 20, 0]);
  expect(send(44, (index) => (index < 3 ? 'failure' : 'success'))).toEqual([0, 4, 4, 36]);
});

it('a failing zone is left although it has most of the instances', async () => {
  const { send } = await clientOf({ preferZone: 'a' }, ['a', 'a', 'a', 'a', 'b']);
  expect(send(100, (index) => (index < 4 ? 'failure' : 'success'))).toEqual([4, 4, 4, 4, 84]);
});

it('a failing instance is skipped although it has most of the weight', async () => {
  const { node, send } = await clientOf({}, ['', '']);
  offer(node, 0, { weight: 20 });
  expect(send(100, (index) => (index === 0 ? 'failure' : 'success'))).toEqual([4, 96]);
});

it('only one request of a burst probes a failing instance', async () => {
  const { clock, upstream, at, send } = await clientOf();
  send(200, (index) => (index === 0 ? 'failure' : 'success'));
  clock.now += 5_000;
  const burst = Array.from({ length: 40 }, () => upstream.first() as ServiceInstance);
  expect(burst.filter((one) => one === at(0))).toHaveLength(1);
  for (const instance of burst) upstream.balancer.begin(instance);
  expect(send(40, () => undefined)[0]).toBe(0);
});

it('an instance is not flooded with the turns that it has missed while it hung', async () => {
  const { clock, upstream, at, send } = await clientOf();
  send(40);
  const hung = [1, 2].map(() => upstream.balancer.begin(at(0)));
  clock.now += 100;
  send(400);
  for (const measurement of hung) measurement?.end('success');
  expect(send(100)).toEqual([25, 25, 25, 25]);
});

it('zone-first sends a key to its owner, even if that is in another zone', async () => {
  const { registry, upstream } = await clientOf({ strategy: 'zone-first' }, ['', 'b', 'b']);
  for (const key of 'abcdefgh') expect(upstream.first(key)).toBe(registry.pick('web', { key }));
});

it('a slow start counts from the arrival of an instance, also while the client is idle', async () => {
  const { node, clock, send } = await clientOf({ slowStart: true }, ['']);
  send(1);
  offer(node, 1);
  clock.now += 60_000;
  offer(node, 2);
  const [old = 0, warm = 0, cold] = send(200);
  expect(Math.abs(warm - old)).toBeLessThan(2);
  expect(cold).toBeLessThan(20);
});

it('an instance of weight 0 serves under its own tag, and is a spare of the whole service', async () => {
  const { node, router, send } = await clientOf({ strategy: 'weighted' });
  offer(node, 0, { weight: 0, tags: ['canary'] });
  const canary = router.upstreamOf('canary.web.service.folkmoot') as Upstream;
  for (let round = 0; round < 3; round += 1) {
    expect(canary.first()?.port).toBe(1);
    expect(send(30)).toEqual([0, 10, 10, 10]);
  }
});

it('an instance that has failed while the others were slow is not flooded afterwards', async () => {
  const isBad = (now: number) => now > 5_000 && now < 13_000;
  const calls = await play({
    seconds: 19,
    perSecond: 25,
    instances: [{}, {}, {}],
    refuses: (instance, now) => (instance === 0 && isBad(now) ? 500 : undefined),
    takes: (_, cost, now) => (isBad(now) ? 300 : cost),
  });
  const later = since(calls, 13_000);
  for (const instance of [0, 1, 2]) expect(shareOf(later, instance)).toBeLessThan(55);
});

const manyZones = Array.from({ length: 200 }, (_, index) => (index % 2 === 0 ? '' : 'b'));

it.each<ClientOptions>([
  {},
  { preferZone: 'b' },
  { strategy: 'zone-first' },
  { strategy: 'least-rtt' },
])('with %j, a call judges a few of many instances, and lists none', async (options) => {
  const { registry, router, upstream } = await clientOf(options, manyZones);
  const instance = upstream.first() as ServiceInstance;
  const [judge, list] = [vi.spyOn(router.silences, 'isAvoided'), vi.spyOn(registry, 'resolve')];
  for (let call = 0; call < 50; call += 1) upstream.first();
  expect(judge.mock.calls.length / 50).toBeLessThan(10);
  upstream.first('key');
  upstream.retry([{ instance, failure: 'refused', error: undefined }]);
  upstream.beside([instance]);
  expect(list).not.toHaveBeenCalled();
});

it('calls return to a large zone at once when a quiet client finds it healthy again', async () => {
  const { registry, clock, router, upstream } = await clientOf({ preferZone: 'b' }, manyZones);
  for (const instance of registry.resolve('web', { zone: 'b' })) router.ejections.add(instance);
  expect(upstream.first()?.zone).toBe('');
  clock.now += 10_000;
  expect(upstream.first()?.zone).toBe('b');
});

it('a change builds no keys for the instances that have stayed', async () => {
  const { node, upstream } = await clientOf({}, manyZones);
  upstream.first();
  node.withdraw('n0', 'web');
  using stringify = vi.spyOn(JSON, 'stringify');
  upstream.first();
  expect(stringify.mock.calls.length).toBeLessThan(5);
});

it('a client warns once when it begins to forget service names', async () => {
  const { router } = await clientOf();
  using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  for (let name = 1; name < 1_024; name += 1) router.upstreamOf(`s${name}.service.folkmoot`);
  expect(warn).not.toHaveBeenCalled();
  for (const name of 'ab') router.upstreamOf(`${name}.service.folkmoot`);
  expect(warn).toHaveBeenCalledOnce();
});
