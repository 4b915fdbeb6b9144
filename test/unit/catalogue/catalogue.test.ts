import { describe, expect, it } from 'vitest';
import { Catalogue, epochJumpMax } from '../../../src/catalogue/catalogue.ts';
import { epochMax } from '../../../src/catalogue/order.ts';
import { catalogueDefaults } from '../../../src/catalogue/settings.ts';
import type { CatalogueLimits } from '../../../src/catalogue/settings.ts';
import type { OwnerDelta } from '../../../src/model/messages/catalogue-message.ts';
import { nodeRecordId } from '../../../src/model/services/service.ts';

const epoch = 1_000;

function catalogue(limits: Partial<CatalogueLimits> = {}): Catalogue {
  const made = new Catalogue('self', { epoch, limits: { ...catalogueDefaults, ...limits } });
  made.meet('o', epoch);
  return made;
}

/** The complete state of `o` at a version, with records of these sizes. */
function complete(
  version: number,
  sizes: readonly number[],
  changes: Partial<OwnerDelta> = {},
): OwnerDelta {
  return {
    owner: 'o',
    epoch,
    from: 0,
    to: version,
    entries: sizes.map((size, index) => ({
      id: `s${index}`,
      version: index + 1,
      time: 0,
      body: new Uint8Array(size),
    })),
    ...changes,
  };
}

/** What a reader sees of `o`. */
const bodiesOf = (made: Catalogue): readonly string[] =>
  made.since('o', undefined)?.entries.map(({ id }) => id) ?? [];

describe('the catalogue', () => {
  it('ignores deltas of an owner that is not known to have a registry, and its own', () => {
    const made = catalogue();
    expect(made.take({ ...complete(1, [1]), owner: 'stranger' }, 0)).toBe('stranger');
    expect(made.take({ ...complete(1, [1]), owner: 'self' }, 0)).toBe('stranger');
    expect(made.isWanted({ owner: 'stranger', epoch, version: 1 }, 0)).toBe(false);
  });

  const limits = {
    recordBytesMax: 100,
    servicesPerNodeMax: 3,
    nodeBytesMax: 250,
    catalogueBytesMax: 10_000,
  };

  it.each([
    { sizes: [10, 101], kept: ['s0'] },
    { sizes: [1, 1, 1, 1], kept: ['s0', 's1', 's2'] },
    { sizes: [90, 90, 90, 5], kept: ['s0', 's1', 's3'] },
  ])('leaves out the services that pass a limit, and follows the others: $sizes', (scenario) => {
    const made = catalogue(limits);
    expect(made.take(complete(9, scenario.sizes), 0)).toBe('taken');
    expect(bodiesOf(made)).toEqual(scenario.kept);
    expect(made.refused).toBe(1);
    const gone = { id: 's0', version: 10, time: 0, body: null };
    expect(made.take({ owner: 'o', epoch, from: 9, to: 10, entries: [gone] }, 0)).toBe('taken');
    expect(bodiesOf(made)).toEqual(scenario.kept.slice(1));
    expect(made.refused).toBe(1);
  });

  it('does not pass on the services of an owner that it has only in part', () => {
    const made = catalogue(limits);
    made.take(complete(2, [10, 101]), 0);
    expect(made.sendableSince('o', undefined)).toBeUndefined();
    expect(made.sendableSince('o', { epoch, version: 1 })).toBeUndefined();
    const small = { id: 's2', version: 3, time: 0, body: new Uint8Array(1) };
    made.take({ owner: 'o', epoch, from: 2, to: 3, entries: [small] }, 0);
    expect(made.sendableSince('o', { epoch, version: 2 })?.entries).toEqual([small]);
    // Small enough by now, it is whole again.
    const smaller = { id: 's1', version: 4, time: 0, body: new Uint8Array(5) };
    made.take({ owner: 'o', epoch, from: 3, to: 4, entries: [smaller] }, 0);
    expect(made.sendableSince('o', undefined)?.entries).toHaveLength(3);
  });

  it('accepts the omitted records once there is room', () => {
    const made = catalogue(limits);
    const all = complete(4, [1, 1, 1, 1]);
    made.take(all, 0);
    expect(made.refillable()).toEqual([]);
    expect(made.take(all, 0)).toBe('old');
    const gone = { id: 's0', version: 5, time: 0, body: null };
    made.take({ owner: 'o', epoch, from: 4, to: 5, entries: [gone] }, 0);
    expect(made.refillable()).toEqual([{ owner: 'o', epoch, version: 5 }]);
    const rest = { ...all, to: 5, entries: all.entries.slice(1) };
    expect(made.take(rest, 0)).toBe('taken');
    expect(bodiesOf(made)).toEqual(['s1', 's2', 's3']);
    expect(made.refillable()).toEqual([]);
  });

  it('refuses a whole delta that exceeds a limit, and does not ask for it again for a while', () => {
    const made = catalogue({ servicesPerNodeMax: 1 });
    expect(made.take(complete(2, [1]), 0)).toBe('taken');
    const hostile = complete(2_000, Array.from<number>({ length: 1_027 }).fill(1));
    expect(made.take(hostile, 0)).toBe('refused');
    expect(made.head('o')?.version).toBe(2);
    expect(made.isWanted({ owner: 'o', epoch, version: 2_000 }, 1_000)).toBe(false);
    expect(made.isWanted({ owner: 'o', epoch, version: 2_001 }, 1_000)).toBe(true);
    expect(made.isWanted({ owner: 'o', epoch, version: 2_000 }, 60_000)).toBe(true);
  });

  it('follows a change of services that it has left out, however many they are', () => {
    const made = catalogue({ servicesPerNodeMax: 1 });
    const first = complete(1_000, Array.from<number>({ length: 1_000 }).fill(1));
    const entries = first.entries.map((entry) => ({ ...entry, version: entry.version + 1_000 }));
    expect(made.take(first, 0)).toBe('taken');
    expect(made.take({ ...first, from: 1_000, to: 2_000, entries }, 0)).toBe('taken');
  });

  it('has room for the record of its node beside as many services as it may have', () => {
    const made = catalogue({ servicesPerNodeMax: 1 });
    const body = Uint8Array.of(1);
    made.change([{ id: 'a', body }], { time: 0, now: 0 });
    expect(made.exceededLimit([{ id: nodeRecordId, body }])).toBeUndefined();
  });

  it('keeps the services of all owners within the total limit', () => {
    const made = catalogue({ catalogueBytesMax: 100 });
    made.meet('p', epoch);
    expect(made.take(complete(1, [60]), 0)).toBe('taken');
    expect(made.take({ ...complete(1, [60]), owner: 'p' }, 0)).toBe('taken');
    expect(made.bytes).toBe(60);
    expect(made.take(complete(2, [30]), 0)).toBe('taken');
    expect(made.take({ ...complete(2, [60]), owner: 'p' }, 0)).toBe('taken');
    expect(made.exceededLimit([{ id: 'mine', body: new Uint8Array(11) }])).toEqual({
      limit: 'catalogueBytesMax',
      value: 101,
      max: 100,
    });
  });

  it('counts its own services once towards the total limit', () => {
    const made = catalogue({ catalogueBytesMax: 100 });
    made.change([{ id: 'mine', body: new Uint8Array(40) }], { time: 0, now: 0 });
    expect(made.take(complete(1, [40]), 0)).toBe('taken');
    const one = (size: number) => [{ id: 'more', body: new Uint8Array(size) }];
    expect(made.exceededLimit(one(20))).toBeUndefined();
    expect(made.exceededLimit(one(21))).toMatchObject({ limit: 'catalogueBytesMax', value: 101 });
  });

  it('names the limit that its own changes would exceed, allowing for replaced and deleted services', () => {
    const made = catalogue({ servicesPerNodeMax: 2, nodeBytesMax: 100 });
    const put = (id: string, size: number | null) => ({
      id,
      body: size === null ? null : new Uint8Array(size),
    });
    made.change([put('a', 50), put('b', 50)], { time: 0, now: 0 });
    expect(made.exceededLimit([put('a', 50)])).toBeUndefined();
    expect(made.exceededLimit([put('a', 51)])?.limit).toBe('nodeBytesMax');
    expect(made.exceededLimit([put('c', 1)])?.limit).toBe('servicesPerNodeMax');
    expect(made.exceededLimit([put('c', 50), put('a', null)])).toBeUndefined();
    expect(made.exceededLimit([put('c', 4_097), put('a', null)])?.limit).toBe('recordBytesMax');
  });

  it('forgets an earlier epoch as soon as a later one is announced', () => {
    const made = catalogue();
    made.take(complete(3, [10]), 0);
    expect(made.meet('o', epoch)).toBe(false);
    expect(made.meet('o', epoch - 1)).toBe(false);
    expect(made.meet('o', epoch + 1)).toBe(true);
    expect(made.since('o', { epoch, version: 3 })).toEqual({
      owner: 'o',
      epoch: epoch + 1,
      from: 0,
      to: 0,
      entries: [],
    });
    expect(made.bytes).toBe(0);
    expect(made.digestBytes()).toEqual(new Uint8Array(128));
    expect(made.take(complete(4, [10]), 0)).toBe('old');
  });

  it('forgets an owner that has left, and accepts no older state if it returns', () => {
    const made = catalogue();
    made.take(complete(3, [10]), 0);
    expect(made.drop('o')).toBe(true);
    expect(made.drop('o')).toBe(false);
    expect(made.since('o', { epoch, version: 3 })).toEqual({
      owner: 'o',
      epoch: 0,
      from: 0,
      to: 0,
      entries: [],
    });
    expect(made.since('o', undefined)).toBeUndefined();
    made.meet('o', epoch);
    expect(made.take(complete(2, [10, 10]), 0)).toBe('old');
    expect(made.take(complete(3, [10]), 0)).toBe('taken');
    made.forget('o');
    made.meet('o', epoch);
    expect(made.take(complete(2, [10, 10]), 0)).toBe('taken');
  });

  it('sends an empty state to a reader that knew an owner which was forgotten and has returned', () => {
    const made = catalogue();
    made.take(complete(3, [10]), 0);
    made.forget('o');
    made.meet('o', epoch);
    expect(made.since('o', { epoch, version: 3 })).toEqual({ ...complete(0, []) });
  });

  it('ignores epochs and versions that are implausibly high', () => {
    const made = catalogue();
    expect(made.take(complete(1, [], { epoch: epoch + epochJumpMax + 1 }), 0)).toBe('old');
    expect(made.take(complete(2 ** 52 + 1, []), 0)).toBe('old');
    expect(made.isWanted({ owner: 'o', epoch: epochMax, version: 1 }, 0)).toBe(false);
    expect(made.take(complete(1, [], { epoch: epoch + epochJumpMax }), 0)).toBe('taken');
    // Counted from what the owner says itself, so that many small steps lead no further.
    expect(made.take(complete(1, [], { epoch: epoch + epochJumpMax + 1 }), 0)).toBe('old');
  });

  it('forgets old deletions, its own and others', () => {
    const made = catalogue({ tombstoneTimeoutMs: 1_000 });
    made.change([{ id: 'a', body: new Uint8Array(1) }], { time: 0, now: 0 });
    made.change([{ id: 'a', body: null }], { time: 0, now: 0 });
    expect(made.own.tombstones).toBe(1);
    made.collect(1_000);
    expect(made.own.tombstones).toBe(1);
    made.collect(1_001);
    expect(made.own.tombstones).toBe(0);
  });

  it('lists the heads of the buckets that differ, including owners with no known services yet', () => {
    const made = catalogue();
    const before = made.digestBytes();
    expect(made.headsThatDiffer(before)).toEqual([]);
    made.take(complete(3, [10]), 0);
    const names = made.headsThatDiffer(before).map(({ owner }) => owner);
    expect(names).toContain('o');
  });
});
