import { describe, expect, it } from 'vitest';
import {
  neighboursOf,
  Ring,
  rebuiltAtOnceMax,
  indexOnRing,
  predecessorIndexes,
  relayIndex,
  relayIndexes,
  withSpares,
} from '../../../../src/core/gossip/ring.ts';

describe('the ring of live nodes', () => {
  const names = ['c', 'a', 'B', 'ä'];
  const many = Array.from({ length: rebuiltAtOnceMax + 1 }, (_, index) =>
    String.fromCodePoint(97 + index),
  );

  function live(list: readonly string[]) {
    return { count: list.length, list: () => [...list] };
  }

  it('is sorted by code units, so that all nodes have the same order', () => {
    expect(new Ring().names(0, live(names))).toEqual(['B', 'a', 'c', 'ä']);
  });

  it('is rebuilt with each change while it is small', () => {
    const ring = new Ring();
    ring.names(0, live(names));
    ring.changed(1_000);
    expect(ring.names(1_000, live(['x', 'c']))).toEqual(['c', 'x']);
    expect(ring.names(1_000, live(['y', 'z']))).toEqual(['c', 'x']);
  });

  it('is unavailable while a large cluster changes, and rebuilt when it has settled', () => {
    const ring = new Ring();
    ring.names(0, live(many));
    for (let change = 0; change < many.length; change += 1) ring.changed(1_000);
    expect(ring.names(1_400, live(many))).toBeUndefined();
    expect(ring.names(1_500, live([...many, 'B']))).toEqual(['B', ...many]);
  });

  it('stays the same while a few of many members come or go', () => {
    const ring = new Ring();
    const others = many.map((name) => `${name}!`);
    ring.names(0, live(many));
    for (const _ of [1, 2, 3]) ring.changed(1_000);
    expect(ring.names(1_000, live(others))).toEqual(many);
    ring.changed(1_000);
    expect(ring.names(1_000, live(others))).toBeUndefined();
  });

  it('finds the index of a name', () => {
    const ring = ['B', 'a', 'c', 'ä'];
    expect(ring.map((name) => indexOnRing(ring, name))).toEqual([0, 1, 2, 3]);
    expect(indexOnRing(ring, 'b')).toBe(-1);
    expect(indexOnRing([], 'b')).toBe(-1);
  });
});

describe('the nodes that forward a broadcast', () => {
  /** How many hops it takes from `origin` to all; `Infinity` if it does not come to all. */
  function hops(origin: number, size: number, degree: number): number {
    const reached = new Set([origin]);
    let latest = [origin];
    for (let hop = 0; latest.length > 0; hop += 1) {
      if (reached.size === size) return hop;
      latest = latest
        .flatMap((place) => relayIndexes(place, size, degree))
        .filter((place) => !reached.has(place) && reached.add(place));
    }
    return Infinity;
  }

  it('reach everybody from anybody, in as few hops as the degree allows', () => {
    for (const degree of [2, 3, 4]) {
      for (const size of [2, 3, 4, 5, 9, 10, 27, 28, 30, 82]) {
        const most = Math.max(1, Math.ceil(Math.log(size) / Math.log(degree) - 1e-9));
        for (let origin = 0; origin < size; origin += 1) {
          expect(hops(origin, size, degree), `${origin} of ${size}`).toBeLessThanOrEqual(most);
        }
      }
    }
  });

  it('come from the predecessors of a node, and from no other node', () => {
    for (let size = 1; size <= rebuiltAtOnceMax; size += 1) {
      const all = Array.from({ length: size }, (_, index) => index);
      for (const degree of [2, 3, 4]) {
        expect(all.map((to) => predecessorIndexes(to, size, degree))).toEqual(
          all.map((to) => all.filter((from) => relayIndexes(from, size, degree).includes(to))),
        );
      }
    }
  });

  it('share the load equally', () => {
    const heard = new Map<number, number>();
    for (let place = 0; place < 30; place += 1) {
      for (const to of relayIndexes(place, 30, 3)) heard.set(to, (heard.get(to) ?? 0) + 1);
    }
    expect(Math.max(...heard.values())).toBe(3);
    expect(heard.size).toBe(30);
  });

  it('give each node one further distinct sender for each step beyond the degree', () => {
    const steps = Array.from({ length: 12 }, (_, index) => index + 1);
    for (const size of [13, 99, 100]) {
      const heard = new Map<number, Set<number>>();
      for (let place = 0; place < size; place += 1) {
        for (const step of steps) {
          const to = relayIndex(place, { size, degree: 3, step });
          heard.set(to, (heard.get(to) ?? new Set()).add(place));
        }
      }
      const tellers = [...heard.values()].map((from) => from.size);
      expect(tellers, `of ${size}`).toEqual(Array.from({ length: size }, () => steps.length));
    }
  });
});

it('the neighbours of a node follow the ring and the fan-out', () => {
  const ring = ['a', 'b', 'c', 'd', 'e'];
  expect(neighboursOf('a', ring, 2)).toMatchObject({
    successors: ['e', 'd'],
    predecessors: ['c', 'e'],
  });
  expect(neighboursOf('a', ring, 1)).toMatchObject({ successors: ['e'], predecessors: ['e'] });
  expect(neighboursOf('a', ['a', 'b'], 1)).toMatchObject({
    successors: ['b'],
    predecessors: ['b'],
  });
  expect(neighboursOf('a', ['b', 'c'], 1)).toBeUndefined();
  expect(neighboursOf('a', [], 1)).toBeUndefined();
});

it('with spares, a fan-out of two keeps its receivers, and reaches all although any one node is silent', () => {
  for (let size = 2; size <= 30; size += 1) {
    const ring = Array.from({ length: size }, (_, at) => `n${100 + at}`);
    const receivers = new Map<string, readonly string[]>();
    for (const name of ring) {
      const { successors } = neighboursOf(name, ring, 2)!;
      receivers.set(name, withSpares(successors, ring, name));
      expect(receivers.get(name)).toEqual(expect.arrayContaining([...successors]));
      expect(receivers.get(name)).toHaveLength(Math.min(3, size - 1));
    }
    for (const silent of ring) {
      for (const origin of ring.filter((name) => name !== silent)) {
        const reached = new Set([origin]);
        for (const name of reached)
          if (name !== silent) receivers.get(name)!.forEach((next) => reached.add(next));
        expect(reached.size).toBe(size);
      }
    }
  }
});
