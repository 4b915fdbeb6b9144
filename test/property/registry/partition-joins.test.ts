/** Which holders a copy takes into its group, and when it forgets them. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { play } from '../../unit/registry/partitions/scene.ts';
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

it('a holder joins a group exactly if it was seen to make its copy, or all holders have synced to it', async () => {
  const arrival = fc.record({
    wasSeen: fc.constantFrom(false, false, true),
    words: fc.constantFrom(
      'held',
      'held',
      'surplus',
      'held stale',
      'held unsynced',
      'held critical',
      'held maintenance',
    ),
  });
  const scenes = fc.record({
    copies: anyCopies,
    arrivals: fc.array(arrival, { minLength: 1, maxLength: 3 }),
    old: fc.constantFrom('held', 'held', 'held', 'held unsynced'),
    sync: fc.constantFrom('works', 'works', 'works', 'hangs', 'fails'),
  });
  await assertScenes(scenes, { inCi: 400 }, async ({ copies, arrivals, old, sync }) => {
    const [group, all] = [['w', 'x', 'y', 'z'].slice(0, copies - 1), named(arrivals)];
    const seen = namesOf(all.filter(({ wasSeen }) => wasSeen));
    const disk = new Disk();
    await play([
      {
        copies,
        own: disk.own,
        see: [each(group, 'held'), each(seen, 'wanted')].join(),
        self: heavy,
      },
      { see: [each(group, old), listOf(all)].join(), sync },
    ]);
    // An old record can list a copy that has long been replaced. Only a `sync` brings that up to date.
    const haveSynced =
      sync === 'works' && old === 'held' && all.every(({ words }) => words !== 'held unsynced');
    const current = all.filter(
      ({ wasSeen, words }) =>
        (wasSeen && words !== 'held stale') || (haveSynced && !/critical|maintenance/.test(words)),
    );
    expect(disk.remembered).toEqual([...namesOf(current), ...group]);
  });
});

it('however servers have left and joined, a holder outlasts the crash of another if the disks that left return', async () => {
  const scenes = fc.record({
    copies: anyCopies,
    // So many holders leave together, and then so many join one by one.
    rounds: fc.array(fc.tuple(fc.integer({ min: 1, max: 4 }), fc.integer({ min: 1, max: 2 })), {
      minLength: 1,
      maxLength: 3,
    }),
  });
  await assertScenes(scenes, { inCi: 200 }, async ({ copies, rounds }) => {
    const holders = names.slice(0, copies - 1);
    const left: string[] = [];
    const beside = (others: string): Step => ({ see: [each(holders, 'held'), others].join() });
    const steps: Step[] = [{ copies, own: { stored: [] }, ...beside('') }];
    for (const [round, [leaverCount, joinerCount]] of rounds.entries()) {
      const leavers = holders.splice(0, leaverCount);
      left.push(...leavers);
      steps.push(beside(each(leavers, 'draining stored')), beside(''));
      for (let at = 0; at < joinerCount && holders.length < copies - 1; at += 1) {
        steps.push(beside(`n${round}${at} wanted`));
        holders.push(`n${round}${at}`);
        steps.push(beside(''));
      }
    }
    holders.pop();
    const { server } = await play([...steps, beside(each(left, 'stored wanted'))]);
    expect(server.partitions.holds(0)).toBe(true);
  });
});

it('a holder forgets a crashed one exactly when that is replaced, whoever leaves or returns meanwhile', async () => {
  const event = fc.constantFrom('leaves', 'crashes', 'returns', 'joins');
  const scenes = fc.record({
    copies: fc.constantFrom<number>(5, 6, 7),
    events: fc.array(event, { maxLength: 7, size: 'max' }),
    endsInMaintenance: fc.boolean(),
  });
  const corners = (
    [
      [5, 'leaves returns crashes leaves', false],
      [5, 'leaves crashes joins', false],
      [5, 'crashes leaves joins', false],
      [5, 'crashes joins', true],
    ] as const
  ).map(([copies, text, endsInMaintenance]) => ({
    copies,
    events: text.split(' ') as 'joins'[],
    endsInMaintenance,
  }));
  await assertScenes(
    scenes,
    { inCi: 400, corners },
    async ({ copies, events, endsInMaintenance }) => {
      const disk = new Disk();
      const holders = names.slice(0, copies - 1);
      const left: string[] = [];
      /** For each crashed holder that is not replaced, those that have left since, and so do not remember it. */
      const crashed = new Map<string, string[]>();
      const replaced = new Set<string>();
      const first = { copies, own: disk.own, see: each(holders, 'held'), self: heavy, ms: 6_000 };
      const { server, time } = await play([first]);
      const show = async (others = ''): Promise<void> => {
        server.see(instancesOf([each(holders, 'held'), others].join(), copies));
        await time.run(3_000);
      };
      for (const [at, action] of events.entries()) {
        const remembered = disk.remembered;
        if (endsInMaintenance && at === events.length - 1) server.change({ mode: 'maintenance' });
        if (action === 'leaves' || action === 'crashes') {
          // A majority always stays.
          if (holders.length < majorityOf(1 + remembered.length)) continue;
          const name = holders.pop()!;
          if (action === 'crashes') crashed.set(name, []);
          else for (const leavers of [left, ...crashed.values()]) leavers.push(name);
          await show(action === 'leaves' ? `${name} draining stored` : '');
        } else {
          if (1 + holders.length === copies) continue;
          const name = (action === 'returns' && left.pop()) || `n${at}`;
          await show(`${name} wanted`);
          holders.push(name);
        }
        await show();
        for (const [name, leavers] of crashed) {
          const counted = left.filter((one) => leavers.includes(one) && remembered.includes(one));
          if (1 + holders.length + counted.length < copies) continue;
          crashed.delete(name);
          replaced.add(name);
        }
        expect(disk.remembered).toEqual(expect.arrayContaining([...crashed.keys()]));
        expect(disk.remembered.filter((name) => replaced.has(name))).toEqual([]);
      }
    },
  );
});

it('a holder forgets the disks that have become empty exactly if they want a copy, or it has seen enough heirs of theirs', async () => {
  const scenes = anyCopies.chain((copies) =>
    fc.record({
      copies: fc.constant(copies),
      heirCount: fc.nat(copies - 1),
      emptyCount: fc.integer({ min: 1, max: copies - 1 }),
      isWiped: fc.boolean(),
    }),
  );
  const corners = [false, true].flatMap((isWiped) => [
    { copies: 3, heirCount: 0, emptyCount: 2, isWiped },
    { copies: 3, heirCount: 2, emptyCount: 2, isWiped },
  ]);
  await assertScenes(scenes, { inCi: 200, corners }, async (scene) => {
    const { copies, heirCount, emptyCount, isWiped } = scene;
    const [old, heirs] = [names.slice(0, copies - 1), ['w', 'x', 'y', 'z'].slice(0, heirCount)];
    const [empty, staying] = [old.slice(0, emptyCount), old.slice(emptyCount)];
    const disk = new Disk();
    await play([
      { copies, own: disk.own, see: each(old, 'held'), self: heavy, ms: 6_000 },
      { see: [each(old, 'held'), each(heirs, 'held')].join() },
      {
        see: [
          each(empty, isWiped ? 'restarted wanted' : 'old'),
          each(staying, 'held'),
          // So the partition is not complete.
          each(heirs, 'held suspect'),
        ].join(),
        ms: 500,
      },
    ]);
    // A disk releases its copy only beside `copies` holders, which go on without this one if it does not list them.
    const mayForget = isWiped || 1 + staying.length + heirCount >= copies;
    const keptCount = empty.filter((name) => disk.remembered.includes(name)).length;
    // One may stay to break a tie.
    const tieBreakers = (1 + staying.length + heirCount + 1) % 2;
    expect(keptCount).toBe(mayForget ? tieBreakers : emptyCount);
  });
});
