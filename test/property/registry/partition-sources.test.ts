/** From whom a new copy is made, when that begins, and when the copy serves. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { parseNote } from '../../../src/registry/partitions/disk-note.ts';
import { noteWith, play } from '../../unit/registry/partitions/scene.ts';
import type { Step } from '../../unit/registry/partitions/scene.ts';
import {
  anyCopies,
  assertScenes,
  Disk,
  each,
  heavy,
  listOf,
  majorityOf,
  named,
  names,
  namesOf,
} from './drawn-scenes.ts';

const states = [
  'held',
  'held unsynced',
  'held suspect',
  'held critical',
  'held maintenance suspect',
  'held maintenance unsynced',
  'stored weightless',
  'stored weightless suspect',
  'stored weightless unsynced',
  'stored weightless wanted',
  'stored',
  '',
];

it('a new copy is made from a group that does not serve exactly if it gets half of the disks, and the writes of most', async () => {
  /** A stranger holds the partition, but is not in the group. */
  const scenes = fc.record({
    copies: fc.constantFrom<number>(3, 3, 4, 5),
    group: fc
      .array(fc.constantFrom<string>('held', 'stored weightless', ...states), {
        minLength: 1,
        maxLength: 5,
      })
      .map((others) => ['held', ...others]),
    stranger: fc.constantFrom<string>('', '', 'held', 'held maintenance'),
  });
  const corners = [
    { copies: 3, group: ['held', 'stored weightless', 'stored weightless'], stranger: 'held' },
    { copies: 3, group: ['held', 'held', 'stored', ''], stranger: '' },
    { copies: 3, group: ['held', 'held', 'stored weightless wanted', ''], stranger: '' },
    { copies: 3, group: ['held', 'held', 'stored weightless', ''], stranger: '' },
    { copies: 3, group: ['held', 'held critical', ''], stranger: '' },
  ];
  await assertScenes(scenes, { inCi: 800, corners }, async ({ copies, group, stranger }) => {
    const members = named(group.map((state) => ({ state }))).map(({ name, state }) => {
      const others = names.slice(0, group.length).filter((other) => other !== name);
      const holds = state.startsWith('held');
      return {
        name,
        state,
        holds,
        words: holds ? `${state} minority with:${others.join('+')}` : state,
      };
    });
    const strangers =
      stranger === ''
        ? []
        : [{ name: 'x', state: stranger, words: `${stranger} minority weightless` }];
    const see = listOf([...members, ...strangers]);
    const disk = new Disk();
    const own = { ...disk.own, startEmpty: 'never' } as const;
    const { server } = await play([{ copies, own, see, self: heavy, ms: 6_000 }]);

    // A long claim does not say what it wants, so an owner may be about to acquire, and sync only afterwards.
    const owners = new Set(server.partitions.ownersOfPartition(0).map(({ node }) => node));
    const hasSynced = ({ name, state, holds }: (typeof members)[number]): boolean =>
      !/unsynced|wanted/.test(state) && (holds || !owners.has(name));
    const suffice = (sources: readonly string[]): boolean => {
      const answering = members.filter(({ state }) => state !== '' && !state.includes('suspect'));
      const givers = answering.filter((one) => sources.includes(one.name) || hasSynced(one));
      return (
        sources.length >= majorityOf(copies) &&
        members.filter(({ name }) => sources.includes(name)).length >= group.length / 2 &&
        givers.length >= majorityOf(group.length)
      );
    };
    const holders = [...members.filter(({ holds }) => holds), ...strangers];
    const usable = holders.filter(({ state }) => !/critical|maintenance/.test(state));
    const best = [usable, holders].map(namesOf).find(suffice);
    expect(disk.fetches[0]).toEqual(best);
  });
});

it('a copy waits 5 s exactly if some holders are missing, and those that it sees may not have noticed that', async () => {
  /** How a holder was listed at first, and during the cut. */
  const pasts = {
    'stayed in reach': ['old', 'old'],
    'was cut off': ['old', ''],
    'was stale': ['old', 'old stale'],
    'has restarted': ['old restarted', ''],
    'is new': ['', ''],
  } as const;
  const past = fc.constantFrom(...(Object.keys(pasts) as (keyof typeof pasts)[]));
  const scenes = anyCopies.chain((copies) =>
    fc.record({
      copies: fc.constant(copies),
      holders: fc.array(past, { minLength: 1, maxLength: copies + 1 }),
      own: fc.constantFrom('no copy', 'forgotten copy', 'remembered copy'),
    }),
  );
  const back = (count: number) => Array.from({ length: count }, () => 'was cut off' as const);
  const corners = [
    { copies: 3, holders: back(2), own: 'no copy' as const },
    { copies: 3, holders: back(3), own: 'no copy' as const },
    { copies: 3, holders: back(1), own: 'remembered copy' as const },
  ];
  await assertScenes(scenes, { inCi: 500, corners }, async ({ copies, holders, own }) => {
    const group = names.slice(0, copies - 1);
    const disk = new Disk(own === 'no copy' ? undefined : noteWith(...group));
    const seen = (at: 0 | 1) => listOf(named(holders.map((one) => ({ words: pasts[one][at] }))));
    const words = own === 'remembered copy' ? 'held enough remembering' : 'held enough';
    const hasFetched: boolean[] = [];
    const look: Step['act'] = () => hasFetched.push(disk.fetches.length > 0);
    await play([
      { copies, own: { ...disk.own, startEmpty: 'never' }, see: seen(0), self: heavy },
      { see: seen(1) },
      { see: each(names.slice(0, holders.length), words), ms: 200 },
      { act: look, ms: 1_000 },
      { act: look, ms: 3_700 },
      { act: look, ms: 200 },
      { act: look, ms: 0 },
    ]);

    const isBack = holders.some((one) => one === 'was cut off' || one === 'was stale');
    // So few are enough only with another holder, which this server may never have reached.
    const needOneMore = holders.length + 1 < majorityOf(copies);
    const isJustMet = holders.some((one) => one !== 'stayed in reach');
    const hasMost = own === 'remembered copy' && 1 + holders.length >= majorityOf(copies);
    const areSure = holders.length >= copies || !(isBack || (needOneMore && isJustMet));
    const [atOnce, ...later] = hasFetched;
    expect(later).toEqual([areSure || hasMost, areSure || hasMost, true]);
    // A copy that resumes first gives the records of the others a second to be replaced.
    expect(atOnce || !areSure).toBe(true);
  });
});

it('the note on the disk has a new copy before that serves, and never while it is half made', async () => {
  const call = fc.record({
    ms: fc.constantFrom(0, 10, 800, 6_000),
    fails: fc.constantFrom(false, false, true),
  });
  /** The calls after these succeed at once. */
  const calls = fc.array(call, { maxLength: 4 });
  const scenes = fc.record({ isFounder: fc.boolean(), saves: calls, acquires: calls });
  await assertScenes(scenes, { inCi: 300 }, async ({ isFounder, saves, acquires }) => {
    const events: string[] = [];
    let noted = 'no note';
    const perform = async (left: (typeof saves)[number][]): Promise<void> => {
      const { ms = 0, fails = false } = left.shift() ?? {};
      await time.pause(ms);
      if (fails) throw new Error('ENOSPC');
    };
    const [savesLeft, acquiresLeft] = [[...saves], [...acquires]];
    let isWhole = false;
    const own = {
      stored: [],
      async saveNote(text: string) {
        await perform(savesLeft);
        noted = parseNote('note', text).groups.has(0) ? 'noted' : 'not noted';
      },
      async acquire() {
        if (!isWhole) events.push(`half made: ${noted}`);
        await perform(acquiresLeft);
        if (!isWhole) events.push(`half made: ${noted}`);
        isWhole = true;
      },
    };
    const see = isFounder ? 'a wanted, b wanted' : 'a held, b held';
    const { server, time } = await play([{ copies: 3, own, see, ms: 0 }]);
    server.partitions.transition$.subscribe(
      ({ to }) => to === 'held' && events.push(`held: ${noted}`),
    );
    await time.run(120_000);
    expect([...new Set(events)]).toEqual(['half made: not noted', 'held: noted']);
  });
});

it('while groups are larger than `copies`, holders that do not name theirs are a source exactly if they are most of the largest', async () => {
  const scenes = fc.record({
    holderCount: fc.integer({ min: 1, max: 4 }),
    isMoving: fc.boolean(),
    claim: fc.constantFrom('minority', 'enough'),
    ms: fc.constantFrom(500, 4_000, 6_000, 60_000),
  });
  const corners = [
    { holderCount: 2, isMoving: true, claim: 'minority', ms: 60_000 },
    { holderCount: 1, isMoving: true, claim: 'enough', ms: 4_000 },
  ] as const;
  await assertScenes(
    scenes,
    { inCi: 100, corners },
    async ({ holderCount, isMoving, claim, ms }) => {
      const see = each(names.slice(0, holderCount), `held ${claim}${isMoving ? ' moving' : ''}`);
      const { server } = await play([{ copies: 3, own: { stored: [] }, see, self: heavy, ms }]);
      const needed = majorityOf(isMoving ? 4 : 3);
      // A holder that claims to be enough may count on one that this server has never reached.
      const isTrusted = claim === 'enough' && (holderCount + 1 >= needed || ms > 5_000);
      expect(server.partitions.holds(0)).toBe(holderCount >= needed || isTrusted);
    },
  );
});
