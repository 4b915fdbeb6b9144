/** What the orders promise: nothing lost, fair shares, and keys that stay where they are. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { seededRandom } from '../../../src/utils/random.ts';
import { strategies } from '../../../src/model/services/strategies.ts';
import type { ServiceInstance } from '../../../src/registry/api.ts';
import { byRendezvous, rendezvousHash } from '../../../src/registry/lookup/rendezvous.ts';
import { inOrder } from '../../../src/registry/lookup/strategies.ts';
import type { OrderContext } from '../../../src/registry/lookup/strategies.ts';
import { cases } from '../../support/runner/cases.ts';
import { instanceAt } from '../../support/fakes/fake-registry.ts';

function instance(node: string, weight = 1): ServiceInstance {
  const zone = node.length % 2 === 0 ? 'eu' : 'us';
  return instanceAt({ node, address: node, port: 1, weight, zone, time: 0 });
}

function context(seed: number, more: Partial<OrderContext> = {}): OrderContext {
  const random = seededRandom(seed);
  return {
    random,
    roundRobinCount: 0,
    key: '',
    zone: 'eu',
    near: undefined,
    coordinates: new Map(),
    ...more,
  };
}

const instances = fc
  .uniqueArray(fc.record({ node: fc.string({ minLength: 1 }), weight: fc.nat(5) }), {
    selector: ({ node }) => node,
    maxLength: 20,
  })
  .map((list) => list.map(({ node, weight }) => instance(node, weight)));

function keys(count: number): readonly string[] {
  return Array.from({ length: count }, (_, index) => `key ${index}`);
}

/** How often each node comes first. */
function firsts(
  order: (turn: number) => readonly ServiceInstance[],
  times: number,
): Map<string, number> {
  const counts = new Map<string, number>();
  for (let turn = 0; turn < times; turn += 1) {
    const node = order(turn)[0]?.node ?? '';
    counts.set(node, (counts.get(node) ?? 0) + 1);
  }
  return counts;
}

it('the strategy `random` gives every order equally often', () => {
  const list = ['a', 'b', 'c', 'd'].map((node) => instance(node));
  const shared = context(1);
  const counts = new Map<string, number>();
  for (let turn = 0; turn < 24_000; turn += 1) {
    const order = inOrder('random', list, shared)
      .map(({ node }) => node)
      .join('');
    counts.set(order, (counts.get(order) ?? 0) + 1);
  }
  expect(counts.size).toBe(24);
  // The standard deviation is 31.
  for (const count of counts.values()) expect(Math.abs(count - 1_000)).toBeLessThan(120);
});

describe('every strategy', () => {
  it('returns each instance once, and does not change its input', async () => {
    await fc.assert(
      fc.property(
        instances,
        fc.constantFrom(...strategies),
        fc.nat(),
        fc.string(),
        (list, strategy, turn, key) => {
          const before = [...list];
          const order = inOrder(strategy, list, context(turn, { roundRobinCount: turn, key }));
          expect(list).toEqual(before);
          expect(new Set(order)).toEqual(new Set(list));
          expect(order).toHaveLength(list.length);
        },
      ),
      { numRuns: cases(500) },
    );
  });
});

describe('the strategy `weighted`', () => {
  it('chooses each instance in proportion to its weight, and puts those with weight 0 last', () => {
    const list = [instance('a', 1), instance('b', 2), instance('c', 7), instance('d', 0)];
    const shared = context(42);
    const counts = firsts(() => inOrder('weighted', list, shared), 20_000);
    expect(counts.get('d')).toBeUndefined();
    for (const [node, share] of [
      ['a', 0.1],
      ['b', 0.2],
      ['c', 0.7],
    ] as const) {
      expect((counts.get(node) ?? 0) / 20_000).toBeCloseTo(share, 1.7);
    }
    for (let time = 0; time < 100; time += 1) {
      expect(inOrder('weighted', list, shared).at(-1)?.node).toBe('d');
    }
  });

  it('draws the second instance in proportion to the remaining weights', () => {
    const list = [instance('a', 1), instance('b', 3), instance('c', 96)];
    const shared = context(43);
    let times = 0;
    let second = 0;
    while (times < 20_000) {
      const [first, next] = inOrder('weighted', list, shared);
      if (first?.node !== 'c') continue;
      times += 1;
      if (next?.node === 'b') second += 1;
    }
    expect(second / times).toBeCloseTo(0.75, 1.7);
  });
});

describe('the strategies `random` and `round-robin`', () => {
  it('choose each instance equally often', () => {
    const list = [instance('a'), instance('b'), instance('c')];
    const shared = context(44);
    for (const count of firsts(() => inOrder('random', list, shared), 9_000).values()) {
      expect(Math.abs(count - 3_000)).toBeLessThan(200);
    }
    const turns = firsts(
      (turn) => inOrder('round-robin', list, context(0, { roundRobinCount: turn })),
      9_000,
    );
    expect([...turns.values()]).toEqual([3_000, 3_000, 3_000]);
  });
});

describe('the strategy `rendezvous`', () => {
  it('keeps the order of the other instances when one is added or removed', async () => {
    await fc.assert(
      fc.property(instances, fc.string(), fc.nat(), (list, key, drop) => {
        const order = byRendezvous(list, key);
        const gone = list[drop % Math.max(1, list.length)];
        const rest = byRendezvous(list.filter((each) => each !== gone).toReversed(), key);
        expect(rest).toEqual(order.filter((each) => each !== gone));
      }),
      { numRuns: cases(500) },
    );
  });

  it('moves only the keys of the instance that is removed', () => {
    const all = ['a', 'b', 'c', 'd', 'e'].map((node) => instance(node));
    const less = all.slice(1);
    const placed = keys(5_000).map((key) => ({
      before: byRendezvous(all, key)[0]?.node,
      after: byRendezvous(less, key)[0]?.node,
    }));
    const stayed = placed.filter(({ before }) => before !== 'a');
    expect(stayed.filter(({ before, after }) => before !== after)).toEqual([]);
    expect(stayed.length / 5_000).toBeCloseTo(0.8, 1.5);
  });

  it('places keys in proportion to the weights, and avoids instances with weight 0', () => {
    const list = [instance('a', 1), instance('b', 3), instance('c', 0)];
    const placed = keys(20_000).map((key) => byRendezvous(list, key)[0]?.node);
    expect(placed.filter((node) => node === 'b').length / 20_000).toBeCloseTo(0.75, 1.7);
    expect(placed).not.toContain('c');
  });

  it('moves keys only towards an instance whose weight rises', () => {
    const nodes = ['a', 'b', 'c'];
    const light = nodes.map((node) => instance(node));
    const heavy = nodes.map((node) => instance(node, node === 'a' ? 2 : 1));
    for (const key of keys(5_000)) {
      const [before, after] = [byRendezvous(light, key)[0], byRendezvous(heavy, key)[0]];
      expect([before?.node, 'a']).toContain(after?.node);
    }
  });

  it('spreads similar keys and similar names evenly', () => {
    const list = Array.from({ length: 16 }, (_, index) => instance(`node-${index}`));
    const counts = new Map<string, number>();
    for (const key of keys(16_000)) {
      const node = byRendezvous(list, key)[0]?.node ?? '';
      counts.set(node, (counts.get(node) ?? 0) + 1);
    }
    // Four standard deviations of a fair die.
    for (const count of counts.values()) expect(Math.abs(count - 1_000)).toBeLessThan(125);
  });

  it('uses the same hash in every release', () => {
    const hashes = [[], [''], ['a'], ['a', 'b'], ['ab'], ['käse', '\u{1f9c0}']].map(rendezvousHash);
    expect(new Set(hashes).size).toBe(hashes.length);
    expect(hashes).toMatchInlineSnapshot(`
      [
        0.5733969588971032,
        0.9485444441285223,
        0.8489216663274325,
        0.06659360828845762,
        0.7098778630302925,
        0.15166482403405468,
      ]
    `);
  });
});
