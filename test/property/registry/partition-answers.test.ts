/** How many answers a holder asks for while its own copy may lack confirmed writes. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { encodeNote, parseNote } from '../../../src/registry/partitions/disk-note.ts';
import { membersWith, noteWith, play } from '../../unit/registry/partitions/scene.ts';
import type { Step } from '../../unit/registry/partitions/scene.ts';
import { instancesOf } from '../../unit/registry/partitions/world.ts';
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

const old = 'held surplus weightless';
/** How an old holder is listed in two steps. */
const fates = {
  holds: [old, old],
  'hands over': ['stored weightless maintenance', 'stored weightless maintenance'],
  'hands over, and fails': ['stored weightless maintenance', ''],
  fails: [old, ''],
  restarts: [old, 'stored unsynced weightless restarted'],
  'wants it back': [old, 'stored wanted weightless'],
  'has a bad copy': [old, 'bad weightless'],
} as const;
type Fate = keyof typeof fates;

function subsetsOf<Item>(all: readonly Item[], size: number): Item[][] {
  if (size === 0) return [[]];
  return all.flatMap((first, at) =>
    subsetsOf(all.slice(at + 1), size - 1).map((rest) => [first].concat(rest)),
  );
}

it('while new copies await their sync, each read meets each earlier write, and most of the group is enough if no sender is absent', async () => {
  const fate = fc.constantFrom<Fate>(
    'holds',
    'holds',
    'holds',
    'hands over, and fails',
    ...(Object.keys(fates) as Fate[]),
  );
  const scenes = anyCopies.chain((copies) =>
    fc.record({
      senders: fc.array(fate, { minLength: copies, maxLength: copies }),
      joiners: fc.subarray(['w', 'x', 'y', 'z'], { minLength: 1, maxLength: copies - 1 }),
    }),
  );
  const corners = [
    { senders: ['hands over, and fails', 'holds', 'holds'] as Fate[], joiners: ['x'] },
  ];
  await assertScenes(scenes, { inCi: 400, corners }, async ({ senders, joiners }) => {
    const [copies, all] = [senders.length, named(senders.map((one) => ({ fate: one })))];
    const seen = (at: 0 | 1): string =>
      [
        listOf(named(senders.map((one) => ({ words: fates[one][at] })))),
        each(joiners, 'held'),
      ].join();
    const disk = new Disk();
    const { server } = await play([
      {
        copies,
        own: { stored: [], saveNote: disk.own.saveNote },
        see: [each(namesOf(all), old), each(joiners, 'wanted')].join(),
        sync: 'hangs',
      },
      { see: [each(namesOf(all), old), each(joiners, 'held')].join() },
      { see: seen(0) },
      // A copy that has withdrawn must not return in this scene, whose holders claim to be enough.
      { see: seen(1), acquire: 'hangs' },
    ]);
    const holding = namesOf(all.filter((one) => one.fate === 'holds'));
    const holders = ['me', ...holding, ...joiners];
    const unsent = all.filter((one) => !one.fate.startsWith('hands over'));
    const quorum = server.partitions.holds(0) ? server.partitions.quorumOf(0) : Infinity;

    // Most of `copies` have confirmed a write. If one of them has handed over, all holders have that write.
    const writes = subsetsOf(namesOf(unsent), majorityOf(copies));
    const reads = subsetsOf(holders, Math.max(quorum, holders.length - 1));
    const misses = (read: string[]) =>
      writes.some((write) => !write.some((one) => read.includes(one)));
    expect(reads.filter(misses)).toEqual([]);
    const most = majorityOf(1 + disk.remembered.length);
    const isPlain = unsent.length === holding.length && holders.length >= most;
    expect(isPlain ? quorum : most).toBe(most);
  });
});

it('beside other new copies, one from a few holders needs all answers exactly until those have had time to owe a sync, and have sent it', async () => {
  const scenes = fc.record({
    copies: anyCopies,
    senderCount: fc.integer({ min: 1, max: 4 }),
    // Otherwise only the reader lists them as holders.
    areJoinersListed: fc.boolean(),
    joinerCount: fc.nat(3),
    owedAtFirst: fc.boolean(),
    isSlow: fc.boolean(),
    ms: fc.constantFrom(200, 800, 1_200, 3_000, 60_000),
  });
  const corners = [
    {
      copies: 3,
      senderCount: 1,
      joinerCount: 1,
      areJoinersListed: true,
      owedAtFirst: true,
      isSlow: true,
      ms: 3_000,
    },
  ] as const;
  await assertScenes(
    scenes,
    { inCi: 200, corners },
    async ({ copies, senderCount, joinerCount, areJoinersListed, owedAtFirst, isSlow, ms }) => {
      const [senders, joiners] = [
        names.slice(0, senderCount),
        ['x', 'y', 'z'].slice(0, joinerCount),
      ];
      const sender = (owes: boolean): string =>
        each(senders, `weightless held enough${owes ? ' unsynced' : ''}`);
      const see = [sender(owedAtFirst), each(joiners, 'weightless wanted')].join();
      const own = { stored: [], startEmpty: 'never' } as const;
      const { server, time } = await play([{ copies, own, see, ms: 0 }]);
      while (!server.partitions.holds(0) && time.now() < 6_000) await time.run(100);
      const owesSync = owedAtFirst && isSlow;
      server.see(
        instancesOf(
          [
            sender(owesSync),
            each(joiners, areJoinersListed ? 'weightless held' : 'weightless wanted'),
          ].join(),
          copies,
        ),
      );
      await time.run(ms);
      // One of them may have confirmed a write with disks that a reader does not list.
      const areFew = 1 + copies - senderCount > copies / 2 && joinerCount > 0;
      const count = 1 + senderCount + joinerCount;
      const usual = areJoinersListed
        ? majorityOf(count)
        : joinerCount + majorityOf(1 + senderCount);
      expect(server.partitions.quorumOf(0, ['me', ...senders, ...joiners])).toBe(
        areFew && (owesSync || ms < 1_000) ? count : usual,
      );
    },
  );
});

/** So long a copy has been usable. The others need a second to notice that. */
const usableMs = fc.constantFrom(100, 900, 1_200, 10_000);

it('a copy that has missed a hand-over in maintenance needs each disk with a copy, exactly until they have synced', async () => {
  const scenes = fc.record({
    copies: anyCopies,
    // These disks have a copy that does not serve.
    outsiders: fc.subarray(['x', 'y']),
    ms: usableMs,
    late: fc.constantFrom('nobody', 'nobody', 'this copy', 'another'),
  });
  await assertScenes(scenes, { inCi: 200 }, async ({ copies, outsiders, ms, late }) => {
    const [leaver = '', ...heirs] = names.slice(0, copies);
    const back = [
      each(heirs.slice(1), 'held'),
      `${heirs[0]} held restarted${late === 'another' ? ' unsynced' : ''}`,
      each(outsiders, 'stored weightless'),
    ];
    const { server } = await play([
      { copies, own: { stored: [] }, see: each([leaver, ...heirs.slice(1)], 'held'), self: heavy },
      { see: `${leaver} draining stored, ${each(heirs, 'held')}`, self: { mode: 'maintenance' } },
      {
        see: back.join(),
        self: { mode: 'serving' },
        sync: late === 'this copy' ? 'hangs' : 'works',
        ms,
      },
    ]);
    const isBehind = ms < 1_000 || late !== 'nobody';
    expect(server.partitions.quorumOf(0)).toBe(
      isBehind ? copies + outsiders.length : majorityOf(copies),
    );
  });
});

it('a first copy that resumes alone needs each founder with a copy, exactly until they have synced', async () => {
  const synced = 'stored weightless';
  const scenes = fc.record({
    founders: fc.array(
      fc.constantFrom(synced, synced, synced, `${synced} unsynced`, 'stored wanted', 'wanted'),
      { minLength: 2, maxLength: 4 },
    ),
    ms: usableMs,
  });
  await assertScenes(scenes, { inCi: 200 }, async ({ founders, ms }) => {
    const [copies, all] = [
      1 + founders.length,
      named(founders.map((words) => ({ words: `resumed ${words}` }))),
    ];
    const note = encodeNote({
      ...parseNote('note', noteWith()),
      founders: membersWith(namesOf(all)),
    });
    const steps: Step[] = [
      { copies, own: { note }, see: '', ms: 10_000 },
      { see: listOf(all), ms },
    ];
    const { partitions } = (await play(steps)).server;
    // The others may have gone on together, and never have heard of this copy.
    const copyCount = 1 + founders.filter((words) => words !== 'wanted').length;
    const isBehind = ms < 1_000 || founders.some((words) => /unsynced|stored wanted/.test(words));
    expect(partitions.holds(0)).toBe(true);
    expect(partitions.quorumOf(0)).toBeGreaterThanOrEqual(isBehind ? copyCount : 1);
    expect(partitions.quorumOf(0)).toBeLessThanOrEqual(
      Math.max(majorityOf(copies), isBehind ? copyCount : 0),
    );
  });
});

it('the holders are no quorum by themselves until most of their group holds the partition', async () => {
  const scenes = fc.record({ copies: anyCopies, holding: fc.nat(4) });
  const corners = [{ copies: 5, holding: 1 }];
  await assertScenes(scenes, { inCi: 50, corners }, async ({ copies, holding }) => {
    const group = names.slice(0, copies - 1);
    const holders = group.slice(0, holding);
    const { server } = await play([
      { copies, own: { stored: [] }, see: each(group, 'held'), ms: 6_000 },
      { see: [each(holders, 'held'), each(group.slice(holding), 'stored wanted')].join() },
    ]);
    // Otherwise a lone holder of another group could make up the number.
    const isMost = 1 + holders.length >= majorityOf(copies);
    expect(server.partitions.quorumOf(0)).toBe(isMost ? majorityOf(copies) : copies);
  });
});

it('a sender that a reader has not asked counts as absent, so that each other holder must answer', async () => {
  const senders = ['a', 'b', 'c'];
  await assertScenes(
    fc.constantFrom('', ...senders),
    { inCi: 10, corners: ['', 'a'] },
    async (left) => {
      const seen = each(senders, 'held unsynced weightless');
      const { server } = await play([
        { copies: 3, own: { stored: [] }, see: `${seen}, x wanted` },
        { see: `${seen}, x held`, ms: 10_000 },
      ]);
      const asked = ['me', 'x', ...senders.filter((one) => one !== left)];
      expect(server.partitions.quorumOf(0, asked)).toBe(left === '' ? 3 : 4);
    },
  );
});
