/** What a server remembers and waits for when it stops, and what that means for the others. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { noteWith, play } from '../../unit/registry/partitions/scene.ts';
import type { Step } from '../../unit/registry/partitions/scene.ts';
import {
  anyCopies,
  assertScenes,
  Disk,
  each,
  listOf,
  named,
  names,
  namesOf,
} from './drawn-scenes.ts';

it('after each hand-over, a disk remembers exactly its heirs, also those that fail later', async () => {
  const other = fc.record({
    words: fc.constantFrom(
      'held enough',
      'held enough',
      'held enough draining',
      'held enough critical',
    ),
    failsLater: fc.boolean(),
  });
  // While several servers are critical, nothing moves.
  const isNoOutage = (all: readonly { words: string }[]): boolean =>
    all.filter(({ words }) => words.includes('critical')).length < 2;
  const scenes = anyCopies.chain((copies) =>
    fc.record({
      copies: fc.constant(copies),
      // Otherwise the first drain begins at the start, before the copy serves.
      hasServed: fc.boolean(),
      drains: fc.array(
        fc.array(other, { minLength: copies - 1, maxLength: copies - 1 }).filter(isNoOutage),
        { minLength: 1, maxLength: 3 },
      ),
    }),
  );
  const stopping = { words: 'held enough draining', failsLater: false } as const;
  const corners = [{ copies: 3, hasServed: false, drains: [[stopping, stopping]] }];
  await assertScenes(scenes, { inCi: 200, corners }, async ({ copies, hasServed, drains }) => {
    const group = names.slice(0, copies - 1);
    const disk = new Disk(noteWith(...group));
    const remembered: string[][] = [];
    const look: Step = { act: () => remembered.push(disk.remembered), ms: 0 };
    const serving: Step = { see: each(group, 'held enough'), self: { mode: 'serving' }, ms: 7_000 };
    const steps = drains.map(named).flatMap((all): Step[] => [
      serving,
      // A critical owner is replaced only after `graceMs`.
      { see: listOf(all), self: { mode: 'draining' }, ms: 15_000 },
      look,
      { see: listOf(all.filter(({ failsLater }) => !failsLater)) },
      look,
    ]);
    await play([{ copies, own: disk.own, ms: 0 }, ...steps.slice(hasServed ? 0 : 1)]);

    const expected = drains.map(named).flatMap((all) => {
      const heirs = namesOf(all.filter(({ words }) => words === 'held enough'));
      // If nobody goes on, the next start needs most of the whole group.
      return heirs.length > 0 ? [heirs, heirs] : [group, group];
    });
    expect(remembered).toEqual(expected);
  });
});

it('a stop fetches nothing back, and ends 1 s after its last claim if the copy stays in a group, or else at once', async () => {
  const scenes = fc.record({
    copies: anyCopies,
    heirCount: fc.integer({ min: 1, max: 5 }),
    // An heir is not enough while it still counts on the server that stops.
    claim: fc.constantFrom('enough', 'minority remembering'),
    sync: fc.constantFrom('works', 'slow'),
    hasGroups: fc.constantFrom(true, true, true, false),
  });
  const corners = [
    { copies: 3, heirCount: 1, claim: 'minority remembering', sync: 'works', hasGroups: true },
  ] as const;
  await assertScenes(
    scenes,
    { inCi: 300, corners },
    async ({ copies, heirCount, claim, sync, hasGroups }) => {
      const heirs = names.slice(0, Math.min(heirCount, copies));
      const disk = new Disk();
      const own = { ...disk.own, ...(!hasGroups && { startEmpty: 'always' as const }) };
      const { server, time } = await play([
        { copies, own, see: each(heirs.slice(0, copies - 1), 'held enough'), ms: 6_000 },
        { see: each(heirs, `held ${claim}`), sync, ms: 0 },
      ]);
      let [claimedAt, endedAt] = [0, Infinity];
      server.onPublish = () => (claimedAt = time.now());
      void server.stop().then(() => (endedAt = time.now()));
      await time.run(21_000);

      const isKept = heirs.length < copies;
      expect(disk.fetches).toHaveLength(1);
      expect(server.partitions.stateOf(0)).toBe(isKept ? 'dormant' : 'absent');
      // A deregistration can overtake the claim which tells the heirs that the copy has synced.
      expect(endedAt - claimedAt).toBeCloseTo(isKept && hasGroups ? 1_000 : 0, -2);
    },
  );
});

it('a spare server stands in for one in a planned restart exactly if another one hands its disk over', async () => {
  const fate = fc.constantFrom('stays', 'stays', 'restarts', 'is down for a restart', 'leaves');
  const scenes = anyCopies.chain((copies) =>
    fc.record({
      fates: fc.array(fate, { minLength: copies, maxLength: copies }),
      betterSpares: fc.subarray(['x', 'y']),
    }),
  );
  await assertScenes(scenes, { inCi: 300 }, async ({ fates, betterSpares }) => {
    const having = (...some: typeof fates): string[] =>
      names.filter((_, at) => some.includes(fates[at]!));
    const [restarting, leaving] = [having('restarts', 'is down for a restart'), having('leaves')];
    const seen = (...lists: string[]): string =>
      [...lists, each(betterSpares, 'enough old')].join();
    const staying = each(having('stays'), 'held enough');
    const rest = [
      each(leaving, 'surplus enough draining'),
      each(having('restarts'), 'stored enough restarting'),
    ];
    const { server } = await play([
      {
        copies: fates.length,
        own: { stored: [] },
        see: seen(each(names.slice(0, fates.length), 'held enough')),
        self: { weight: 0.001 },
      },
      {
        see: seen(
          staying,
          each(leaving, 'held enough'),
          each(restarting, 'stored enough restarting'),
        ),
      },
      { see: seen(staying, ...rest) },
    ]);

    // A server that is down cannot take the leaver's writes, so all copies must be on servers that run.
    const vacantCount = leaving.length > 0 ? leaving.length + restarting.length : 0;
    expect(server.partitions.stateOf(0) !== 'absent').toBe(vacantCount > betterSpares.length);
  });
});

it('a copy is released exactly unless an owner has just come back from a cut, whose record may be old', async () => {
  const scenes = fc.record({
    copies: anyCopies,
    isBack: fc.boolean(),
    ms: fc.constantFrom(4_000, 6_000),
  });
  await assertScenes(scenes, { inCi: 40 }, async ({ copies, isBack, ms }) => {
    const owners = names.slice(0, copies);
    const { server } = await play([
      {
        copies,
        own: new Disk(noteWith('x', 'y')).own,
        self: { weight: 0 },
        see: isBack ? 'a held minority' : '',
      },
      { see: '' },
      { see: each(owners, 'held'), ms },
    ]);
    expect(server.partitions.stateOf(0)).toBe(isBack && ms < 5_000 ? 'dormant' : 'absent');
  });
});
