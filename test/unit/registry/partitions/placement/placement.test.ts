/** Which instances own a partition, and how an instance publishes the partitions that it holds. */

import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import {
  countMax,
  decodeClaim,
  encodeClaim,
} from '../../../../../src/registry/partitions/claims/claim.ts';
import { place } from '../../../../../src/registry/partitions/placement/placement.ts';
import type { Candidate } from '../../../../../src/registry/partitions/placement/placement.ts';

const seeded = { seed: 1, numRuns: 150 };

const servers = (length: number, zones = 1): Candidate[] =>
  Array.from({ length }, (_, at) => ({
    node: `log-${at}`,
    id: 'log',
    weight: 1,
    zone: `z${at % zones}`,
  }));

function loadsOf(owners: readonly (readonly Candidate[])[]): Map<Candidate, number> {
  const loads = new Map<Candidate, number>();
  for (const owner of owners.flat()) loads.set(owner, (loads.get(owner) ?? 0) + 1);
  return loads;
}

function hashOf(placed: readonly (readonly Candidate[])[]): string {
  const names = placed.map((owners) => owners.map(({ node }) => node).sort());
  return createHash('sha256').update(JSON.stringify(names)).digest('hex').slice(0, 16);
}

const distinct = (all: readonly Candidate[], field: 'node' | 'zone'): number =>
  new Set(all.map((one) => one[field])).size;

describe('placement', () => {
  it('puts copies on different nodes and in as many zones as it can, whatever the order of the instances', async () => {
    const node = fc.record({
      zone: fc.constantFrom('', 'east', 'west', 'north'),
      weights: fc.array(fc.constantFrom(0, 1, 1, 2, 100, 65_535), { minLength: 1, maxLength: 3 }),
    });
    const layouts = fc.record({
      count: fc.integer({ min: 1, max: 70 }),
      copies: fc.integer({ min: 1, max: 5 }),
    });
    const property = fc.property(fc.array(node, { maxLength: 8 }), layouts, (nodes, layout) => {
      const all = nodes.flatMap(({ zone, weights }, at) =>
        weights.map((weight, id) => ({ node: `n${at}`, id: `${id}`, weight, zone })),
      );
      const weighted = all.filter(({ weight }) => weight > 0);
      const copies = Math.min(layout.copies, distinct(weighted, 'node'));
      const zones = Math.min(copies, distinct(weighted, 'zone'));
      const placed = place(all, layout);
      const shapes = placed.map((owners) =>
        [owners.length, distinct(owners, 'node'), distinct(owners, 'zone')].join(),
      );
      expect(new Set(shapes)).toEqual(new Set([[copies, copies, zones].join()]));
      expect(placed.flat().filter(({ weight }) => weight === 0)).toEqual([]);
      expect(place(all.toReversed(), layout)).toEqual(placed);
    });
    await fc.assert(property, seeded);
  });

  const sizes = [
    { count: 64, length: 3, copies: 2, zones: 1 },
    { count: 256, length: 12, copies: 2, zones: 3 },
    { count: 260, length: 13, copies: 3, zones: 3 },
    { count: 1_024, length: 51, copies: 2, zones: 1 },
    { count: 1_024, length: 25, copies: 1, zones: 1 },
    { count: 4_096, length: 200, copies: 2, zones: 4 },
  ];

  it.each([...sizes, { count: 4_096, length: 200, copies: 1, zones: 1 }])(
    'loads the fullest of $length servers with at most 1.15 times the mean of $count × $copies',
    ({ length, zones, ...layout }) => {
      const fullest = Math.max(...loadsOf(place(servers(length, zones), layout)).values());
      expect(fullest).toBeLessThanOrEqual((1.15 * layout.count * layout.copies) / length);
    },
  );

  it.each(sizes)(
    'moves at most 1.5 times the minimum of $count × $copies when one of $length servers comes or goes',
    ({ length, zones, ...layout }) => {
      const all = servers(length, zones);
      const withAll = place(all, layout);
      for (const server of all.slice(0, 6)) {
        const without = place(
          all.filter((one) => one !== server),
          layout,
        );
        const moved = withAll.flatMap((owners, at) =>
          owners.filter((one) => !without[at]?.includes(one)),
        );
        expect(moved.length).toBeLessThanOrEqual((1.5 * layout.count * layout.copies) / length);
      }
    },
  );

  it('gives each instance a share in proportion to its weight', () => {
    const all = servers(6).map((server, at) => ({ ...server, weight: at + 1 }));
    const loads = loadsOf(place(all, { count: 2_100, copies: 1 }));
    for (const server of all) {
      expect(Math.abs((loads.get(server) ?? 0) / (100 * server.weight) - 1)).toBeLessThan(0.15);
    }
  });

  it.each([
    [14, 256, '5aadaeed2ce70460'],
    [3_000, countMax, '8324c30cd8a7b9ef'],
  ])(
    'of %i instances never changes, because nodes of different releases must agree on it',
    (length, count, hash) => {
      const all = servers(length, 3).map((server, at) => ({ ...server, weight: 1 + (at % 2) }));
      expect(hashOf(place(all, { count, copies: 2 }))).toBe(hash);
    },
  );

  it('decides between two instances with the same seed as 0.9.0 does', () => {
    const numbers = [...Array(1_000).keys(), 564_427, 912_521];
    const all = numbers.map((at) => ({ node: `web-${at}`, id: 'web', weight: 1, zone: '' }));
    expect(hashOf(place(all, { count: countMax, copies: 1 }))).toBe('2d811918068ed51d');
  });
});

describe('a claim', () => {
  const none = new Set<number>();
  const lists = {
    stored: none,
    unsynced: none,
    lastSeen: new Map(),
    wanted: none,
    declined: none,
    failing: none,
    blocked: none,
    partial: none,
    witnessed: none,
    era: 0,
    rows: [],
    hasEarlierRules: false,
    awaited: new Map(),
  };
  /** A claim without any of the optional fields. */
  const plain = { ...lists, failure: '', age: 'unknown', restartMs: 0, author: [] } as const;

  const ballot = { round: 12, next: ['d1@n1', 'd3@n3', 'd4@'] };
  const row = { era: 0, epoch: 3, group: ['d1@n1', 'd2@n2'], missed: [], asks: true };
  const rows = [
    { ...row, epoch: -2, group: [], copy: 'none' },
    { ...row, copy: 'lost', missed: ['d2@n2'], promised: ballot, asks: false },
    { ...row, copy: 'none', promised: ballot, voted: { ...ballot, sent: undefined } },
    { ...row, copy: 'whole', promised: ballot, voted: { ...ballot, round: 1, sent: [] } },
    { ...row, copy: 'whole', era: 7, promised: ballot, voted: { ...ballot, sent: ['d3@n3'] } },
  ] as const;

  it.each([
    'Md1_n1.RgA~0~1~1~AB~',
    'Md1.RgA~0~1~1~A~',
    'Md1_n1.RgA~0~x~1~A~',
    'Md1_n1.RgA~0~1~1~A~~x~A',
  ])('leaves out the malformed row in %s', (text) =>
    expect(decodeClaim(`1.1.g.g.${text}`)?.rows).toEqual([]),
  );

  it('is read as it was written', async () => {
    const partitions = fc.uniqueArray(fc.nat(countMax - 1), { maxLength: 300, size: 'max' });
    const property = fc.property(partitions, fc.constantFrom(8, 400, countMax), (drawn, count) => {
      const sorted = [...new Set(drawn.map((one) => one % count))].sort((a, b) => a - b);
      const held = new Set(sorted.filter((one) => one % 3 !== 0));
      const each = (nth: number) => new Set(sorted.filter((one) => one % nth === 0));
      const claim = {
        count,
        copies: 2,
        held,
        surplus: each(3),
        stored: each(2),
        unsynced: each(13),
        lastSeen: new Map(each(17).size === 0 ? [] : [['log.é~1', each(17)]]),
        wanted: each(5),
        declined: each(7),
        blocked: each(31),
        disk: 'd1',
        cluster: 'c1',
        signed: 's1',
        formerName: 'f1',
        partial: each(23),
        witnessed: each(29),
        era: 1_000_007,
        rows: rows.map((one, at) => [one, [...each(at + 2)]] as const),
        hasEarlierRules: false,
        awaited: new Map(each(37).size === 0 ? [] : [['log.é~2', each(37)]]),
        failing: each(11),
        failure: 'acquire-ENOSPC',
        age: 'new',
        restartMs: 60_000,
        author: ['1x', '2y'],
      } as const;
      expect(decodeClaim(encodeClaim(claim))).toEqual(claim);
    });
    await fc.assert(property, seeded);
  });

  it('keeps its format, and takes at most 1,400 bytes', () => {
    expect(
      encodeClaim({
        ...plain,
        count: 64,
        copies: 2,
        held: new Set([0, 1, 2, 7]),
        surplus: new Set([40]),
      }),
    ).toBe('64.2.bHC.goB');
    const all = Array.from({ length: countMax }, (_, partition) => partition);
    const held = new Set(all.filter((one) => one % 2));
    const surplus = new Set(all).difference(held);
    expect(
      encodeClaim({ ...plain, count: countMax, copies: 16, held, surplus }).length,
    ).toBeLessThan(1_400);
  });

  it('takes at most 2,900 bytes with all its lists, and still names failing partitions', () => {
    const half = Array.from({ length: countMax / 2 }, (_, at) => 2 * at);
    const set = new Set(half);
    const full = { stored: set, unsynced: set, wanted: set, declined: set, failing: set };
    const claim = { ...plain, ...full, count: countMax, copies: 16, held: set, surplus: set };
    expect(encodeClaim(claim).length).toBeLessThan(2_900);
    expect(decodeClaim(encodeClaim(claim))?.failing).toEqual(new Set(half.slice(0, 16)));
    expect(decodeClaim(encodeClaim(claim))?.unsynced.size).toBe(countMax);
  });

  it('keeps its pending syncs when it has to leave details out', () => {
    const set = new Set(Array.from({ length: countMax / 2 }, (_, at) => 2 * at));
    const lastSeen = new Map(['a', 'b'].map((node) => [node, set]));
    const claim = { ...plain, count: countMax, copies: 2, held: set, surplus: none };
    for (const details of [{ wanted: set, failing: set }, { lastSeen }]) {
      const text = encodeClaim({ ...claim, ...details, unsynced: set });
      expect(decodeClaim(text)?.unsynced).toEqual(set);
    }
  });

  it('still names the nodes that it waits for when it has to leave details out', () => {
    const set = new Set(Array.from({ length: countMax / 2 }, (_, at) => 2 * at));
    const waits = { stored: set, wanted: set, blocked: set, awaited: new Map([['b', set]]) };
    const claim = { ...plain, ...waits, count: countMax, copies: 3, held: none, surplus: none };
    expect(decodeClaim(encodeClaim(claim))?.awaited.get('b')?.size).toBe(countMax);
  });

  it('still names its blocked copies, which giveUp looks for, when it has to leave details out', () => {
    const set = new Set(Array.from({ length: countMax / 2 }, (_, at) => 2 * at));
    const waits = { blocked: set, awaited: new Map(['b', 'c'].map((node) => [node, set])) };
    const claim = { ...plain, ...waits, count: countMax, copies: 1, held: set, surplus: none };
    expect(decodeClaim(encodeClaim(claim))?.blocked).toEqual(set);
  });

  it('from other software lists each partition at most once, or is no claim', () => {
    expect(decodeClaim('4.1.b__.b__.later')).toEqual({
      ...plain,
      count: 4,
      copies: 1,
      held: new Set([0, 1, 2, 3]),
      surplus: none,
    });
    expect(decodeClaim(`4.1.g${'_'.repeat(900)}AA.g${'g'.repeat(900)}AA`)).toMatchObject({
      held: none,
      surplus: none,
    });
    for (const text of ['', 'junk', '0.1.g.g', '4.1.g', '4.1.x.g', '4.1.g!.g', '1e9.1.g.g']) {
      expect(decodeClaim(text)).toBeUndefined();
    }
  });
});

describe('a claim that is too long for all its details', () => {
  const every = (step: number) => [...Array(countMax).keys()].filter((one) => one % step === 0);
  const [many, none] = [new Set(every(2)), new Set<number>()];
  const base = {
    ...decodeClaim(`${countMax}.3.g.g`)!,
    held: many,
    wanted: many,
    failing: many,
  };

  it.each([
    ['exactly, beside a lost copy', { lastSeen: new Map([['a', new Set([1])]]) }, many],
    [
      'exactly, in place of lost copies',
      { lastSeen: new Map(['a', 'b'].map((node) => [node, many])) },
      many,
    ],
    [
      'as all partitions, if their list does not fit',
      { stored: many, declined: many },
      new Set(every(1)),
    ],
    [
      'only if there are any',
      {
        stored: many,
        declined: many,
        surplus: new Set(every(2).map((one) => one + 1)),
        unsynced: none,
      },
      none,
    ],
  ])('reports pending syncs %s', (_, fields, unsynced) => {
    const claim = decodeClaim(encodeClaim({ ...base, unsynced: many, ...fields }))!;
    expect([claim.wanted.size, [...claim.unsynced]]).toEqual([0, [...unsynced]]);
  });
});
