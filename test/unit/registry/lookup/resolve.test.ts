/** What `resolve` gives, by the state of members, checks and modes, and in which order. */

import { describe, expect, it } from 'vitest';

import type { Coordinate } from '../../../../src/coordinates/coordinate.ts';
import type { Registry, ResolveOptions } from '../../../../src/registry/api.ts';
import { defineService } from '../../../../src/registry/define-service.ts';
import { FakeNode } from '../../../support/fakes/fake-node.ts';

/** The nodes whose instances of `log` are resolved, sorted. */
function nodesOf(registry: Registry, options: ResolveOptions = {}): readonly string[] {
  return inOrder(registry, options).toSorted();
}

function inOrder(registry: Registry, options: ResolveOptions = {}): readonly string[] {
  return registry.resolve('log', options).map(({ node }) => node);
}

async function three(): Promise<{ node: FakeNode; registry: Registry }> {
  const node = new FakeNode();
  const registry = await node.open();
  for (const name of ['a', 'b', 'c']) {
    node.setMember(name, 'alive', `10.0.0.${name.charCodeAt(0)}`);
    node.offer(name, 'log');
  }
  return { node, registry };
}

describe('resolve', () => {
  it('gives the instances of all members, with the address of their member if they have none', async () => {
    const { node, registry } = await three();
    expect(nodesOf(registry)).toEqual(['a', 'b', 'c']);
    expect(registry.resolve('log').find((instance) => instance.node === 'b')).toEqual({
      service: 'log',
      id: 'log',
      node: 'b',
      address: '10.0.0.98',
      port: 80,
      tags: [],
      meta: {},
      weight: 1,
      zone: '',
      mode: 'serving',
      status: 'passing',
      checks: [],
      nodeStatus: 'alive',
      isStale: false,
      epoch: 1,
      version: 1,
      time: 0,
    });
    node.setMember('b', 'alive', '10.9.9.9');
    expect(registry.resolve('log').find((instance) => instance.node === 'b')?.address).toBe(
      '10.9.9.9',
    );
    expect(registry.resolve('other')).toEqual([]);
  });

  it('ignores the services of an owner until it is a member', async () => {
    const { node, registry } = await three();
    node.offer('d', 'log');
    expect(nodesOf(registry)).toEqual(['a', 'b', 'c']);
    node.setMember('d', 'alive');
    expect(nodesOf(registry)).toEqual(['a', 'b', 'c', 'd']);
  });

  it('drops a failed member in the same tick, before member$ emits, and restores it later', async () => {
    const { node, registry } = await three();
    node.setMember('b', 'failed');
    expect(nodesOf(registry)).toEqual(['a', 'c']);
    expect(nodesOf(registry, { healthy: false })).toEqual(['a', 'b', 'c']);
    node.setMember('b', 'alive');
    expect(nodesOf(registry)).toEqual(['a', 'b', 'c']);
  });

  it.each(['left', undefined] as const)(
    'forgets a member that has left or is no longer listed (status: %s)',
    async (status) => {
      const { node, registry } = await three();
      node.setMember('b', status);
      expect(nodesOf(registry, { healthy: false })).toEqual(['a', 'c']);
    },
  );

  it.each(['suspect', 'leaving'] as const)(
    'puts a %s member last, in every order that does not depend on a key',
    async (status) => {
      const { node, registry } = await three();
      node.setMember('a', status);
      const orders: readonly ResolveOptions[] = [
        { strategy: 'random' },
        { strategy: 'round-robin' },
        { strategy: 'weighted' },
        { strategy: 'least-rtt' },
        { strategy: 'zone-first' },
        { near: 'a' },
      ];
      for (const options of orders) {
        for (let time = 0; time < 5; time += 1) expect(inOrder(registry, options)[2]).toBe('a');
      }
      expect(registry.resolve('log').at(-1)?.nodeStatus).toBe(status);
    },
  );

  it('takes warning instances for healthy, unless only passing ones are wanted', async () => {
    const { node, registry } = await three();
    node.offer('a', 'log', { checks: [{ name: 'http', status: 'warning' }] });
    node.offer('b', 'log', {
      checks: [
        { name: 'http', status: 'passing' },
        { name: 'disk', status: 'critical' },
      ],
    });
    expect(nodesOf(registry)).toEqual(['a', 'c']);
    expect(nodesOf(registry, { healthy: 'passing' })).toEqual(['c']);
    expect(nodesOf(registry, { healthy: false })).toEqual(['a', 'b', 'c']);
  });

  it('leaves out what drains or is in maintenance', async () => {
    const { node, registry } = await three();
    node.offer('a', 'log', { mode: 'draining' });
    node.offer('b', 'log', { mode: 'maintenance' });
    expect(nodesOf(registry)).toEqual(['c']);
    expect(nodesOf(registry, { minHealthy: 3 })).toEqual(['c']);
  });

  it('fills up to minHealthy with the least bad: critical ones, then those of failed members', async () => {
    const { node, registry } = await three();
    const checks = [{ name: 'http', status: 'critical' } as const];
    node.offer('a', 'log', { checks });
    node.setMember('b', 'failed');
    expect(nodesOf(registry)).toEqual(['c']);
    expect(inOrder(registry, { minHealthy: 1 })).toEqual(['c']);
    expect(inOrder(registry, { minHealthy: 2 })).toEqual(['c', 'a']);
    expect(inOrder(registry, { minHealthy: 9 })).toEqual(['c', 'a', 'b']);
  });

  it('takes minHealthy from the definition, else from the options of the registry', async () => {
    const node = new FakeNode();
    const registry = await node.open({ minHealthy: { log: 1 } });
    node.setMember('a', 'failed');
    node.setMember('b', 'failed');
    node.offer('a', 'log');
    node.offer('b', 'log');
    expect(registry.resolve('log')).toHaveLength(1);
    expect(registry.resolve(defineService('log', { minHealthy: 2 }))).toHaveLength(2);
    expect(registry.resolve('log', { minHealthy: 0 })).toHaveLength(0);
    const unset = { minHealthy: undefined } as never;
    expect(registry.resolve('log', unset)).toHaveLength(1);
    expect(registry.pick('log', unset)).toBeDefined();
    expect(registry.resolve('log', null as never)).toHaveLength(1);
  });

  it('selects by tags and by zone', async () => {
    const { node, registry } = await three();
    node.offer('a', 'log', { tags: ['v1', 'leader'], zone: 'eu' });
    node.offer('b', 'log', { tags: ['v1'], zone: 'us' });
    expect(nodesOf(registry, { tag: 'v1' })).toEqual(['a', 'b']);
    expect(nodesOf(registry, { tag: ['v1', 'leader'] })).toEqual(['a']);
    expect(nodesOf(registry, { zone: 'us' })).toEqual(['b']);
    expect(nodesOf(registry, { zone: '' })).toEqual(['c']);
  });

  it('shows metadata whose keys come from the network as plain texts only', async () => {
    const { node, registry } = await three();
    node.offer('a', 'log', { meta: new Map([['__proto__', 'x']]), tags: ['a'] });
    const meta = registry.pick('log', { tag: 'a' })?.meta ?? {};
    expect(Object.entries(meta)).toEqual([['__proto__', 'x']]);
    expect(meta['toString']).toBeUndefined();
  });

  it('returns immutable values', async () => {
    const { registry } = await three();
    const instance = registry.pick('log');
    expect(Object.isFrozen(instance)).toBe(true);
    expect(Object.isFrozen(instance?.meta)).toBe(true);
    expect(registry.resolve('log')).not.toBe(registry.resolve('log'));
  });

  it.each([
    [{ strategy: 'nearest' }, /strategy/],
    [{ strategy: 'rendezvous' }, /key/],
    [{ strategy: 'random', key: 'k' }, /rendezvous/],
    [{ strategy: 'weighted', near: true }, /least-rtt/],
    [{ key: 'k', near: true }, /near/],
    [{ near: 7 }, /near/],
    [{ healthy: 'all' }, /passing/],
    [{ minHealthy: -1 }, /minHealthy/],
    [{ tags: 'v1' }, /Did you mean 'tag'/],
  ])('refuses %j', async (options, message) => {
    const { registry } = await three();
    const resolve = (): unknown => registry.resolve('log', options as unknown as ResolveOptions);
    expect(resolve).toThrow(expect.objectContaining({ code: 'ERR_OPTION' }));
    expect(resolve).toThrow(message);
  });

  it('refuses a name that no service can have', async () => {
    const { registry } = await three();
    for (const name of ['', 'log\n', 'x'.repeat(256)]) {
      expect(() => registry.resolve(name)).toThrow(expect.objectContaining({ code: 'ERR_OPTION' }));
    }
  });
});

describe('the order', () => {
  it('advances by one with each round-robin call, for each service and selection', async () => {
    const { registry } = await three();
    const strategy = 'round-robin';
    const picks = [1, 2, 3, 4].map(() => registry.pick('log', { strategy })?.node);
    expect(picks).toEqual(['a', 'b', 'c', 'a']);
    expect(registry.pick('log', { strategy, healthy: 'passing' })?.node).toBe('a');
    expect(inOrder(registry, { strategy })).toEqual(['b', 'c', 'a']);
  });

  it('is by estimated round trip with near, unknown ones last', async () => {
    const node = new FakeNode();
    const at = (x: number): Coordinate => ({ vec: [x], error: 0, adjustment: 0, height: 0 });
    node.places = new Map([
      ['self', at(0)],
      ['a', at(3)],
      ['b', at(1)],
      ['c', at(2)],
    ]);
    const registry = await node.open();
    for (const name of ['a', 'b', 'c', 'd']) {
      node.setMember(name, 'alive');
      node.offer(name, 'log');
    }
    expect(inOrder(registry, { near: true })).toEqual(['b', 'c', 'a', 'd']);
    expect(inOrder(registry, { strategy: 'least-rtt' })).toEqual(['b', 'c', 'a', 'd']);
    expect(inOrder(registry, { near: 'a' })).toEqual(['a', 'c', 'b', 'd']);
  });

  it('fetches coordinates again only while they are used, and at most each 10 s', async () => {
    const { node, registry } = await three();
    expect(node.placesRead).toBe(1);
    node.clock.pass(60_000);
    expect(node.placesRead).toBe(1);
    registry.resolve('log');
    expect(node.placesRead).toBe(1);
    registry.resolve('log', { near: true });
    registry.resolve('log', { near: true });
    expect(node.placesRead).toBe(2);
  });

  it('is this zone first with zone-first, and by round trip within if near is given', async () => {
    const node = new FakeNode();
    const registry = await node.open({ zone: 'eu' });
    for (const [name, zone] of [
      ['a', 'us'],
      ['b', 'eu'],
      ['c', 'us'],
      ['d', 'eu'],
    ] as const) {
      node.setMember(name, 'alive');
      node.offer(name, 'log', { zone });
    }
    for (let time = 0; time < 10; time += 1) {
      const zones = registry.resolve('log', { strategy: 'zone-first' }).map(({ zone }) => zone);
      expect(zones).toEqual(['eu', 'eu', 'us', 'us']);
    }
    expect(inOrder(registry, { strategy: 'zone-first', near: 'd' })[0]).toBe('d');
  });
});

describe('a definition', () => {
  const numbered = defineService('log', {
    meta: {
      '~standard': {
        version: 1,
        vendor: 'test',
        validate: (value: unknown) => {
          const shard = Number((value as { shard?: string }).shard);
          return Number.isInteger(shard)
            ? { value: { shard } }
            : { issues: [{ message: 'not a number', path: ['shard'] }] };
        },
        types: undefined as unknown as {
          readonly input: { readonly shard: string };
          readonly output: { readonly shard: number };
        },
      },
    },
  });

  it('reads metadata by its schema, the same value each time, and leaves out what it refuses', async () => {
    const { node, registry } = await three();
    node.offer('a', 'log', { meta: new Map([['shard', '7']]) });
    const [instance, ...others] = registry.resolve(numbered);
    expect(instance?.meta.shard).toBe(7);
    expect(others).toEqual([]);
    expect(registry.resolve(numbered)[0]).toBe(instance);
    // By name they are all there.
    expect(nodesOf(registry)).toEqual(['a', 'b', 'c']);
  });

  it('validates registrations and updates', async () => {
    const { registry } = await three();
    await expect(
      registry.register(numbered, { port: 1, meta: { shard: 'x' } }),
    ).rejects.toMatchObject({
      code: 'ERR_OPTION',
      message: expect.stringMatching(/shard: not a number/),
    });
    const registration = await registry.register(numbered, { port: 1, meta: { shard: '1' } });
    await expect(registration.update({ meta: { shard: 'y' } })).rejects.toMatchObject({
      code: 'ERR_OPTION',
    });
    expect(registration.instance?.meta).toEqual({ shard: '1' });
  });
});
