/** Which holders a copy takes into its group. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { play } from '../../unit/registry/partitions/scene.ts';
import type { Step } from '../../unit/registry/partitions/scene.ts';
import {
  anyCopies,
  assertScenes,
  Disk,
  each,
  heavy,
  listOf,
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
