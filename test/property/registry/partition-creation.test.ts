/** Who takes part in the creation of a cluster, and for whom a first copy waits. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { encodeNote, parseNote } from '../../../src/registry/partitions/disk-note.ts';
import { membersWith, play } from '../../unit/registry/partitions/scene.ts';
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

it('an unused disk joins a creation exactly if no founder waits, and each lists the same servers as it does', async () => {
  const other = fc.record({
    age: fc.constantFrom<string>('new', 'new', 'new', 'resumed', ''),
    listsOneMore: fc.constantFrom(false, false, false, false, true),
  });
  const scenes = anyCopies.chain((copies) =>
    fc.record({
      copies: fc.constant(copies),
      others: fc.array(other, { minLength: 1, maxLength: copies - 1 }),
      isHeld: fc.boolean(),
      mayLose: fc.constantFrom(false, false, true),
    }),
  );
  const [creating, waiting] = [
    { age: 'new', listsOneMore: false },
    { age: 'resumed', listsOneMore: false },
  ];
  const corners = [
    { copies: 3, others: [waiting, creating], isHeld: false, mayLose: false },
    { copies: 3, others: [waiting], isHeld: true, mayLose: true },
    { copies: 3, others: [creating], isHeld: false, mayLose: true },
  ];
  await assertScenes(
    scenes,
    { inCi: 400, corners },
    async ({ copies, others, isHeld, mayLose }) => {
      const all = named(others);
      const founders = all.filter(({ age }) => age !== '');
      const source = isHeld ? founders[0] : undefined;
      const see = all.map((one) => {
        const list = ['me', ...namesOf(all), ...(one.listsOneMore ? ['x'] : [])].join('+');
        const founding = one.age && ` ${one.age} listing:${list}`;
        return `${one.name} count8${founding}${one === source ? ' held enough' : ''}`;
      });
      const acquired = new Set<number>();
      const own = {
        stored: [],
        ...(mayLose && { startEmpty: 'always' as const }),
        concurrency: 8,
        // So the creation does not end.
        acquire: (partition: number) => (acquired.add(partition), new Promise(() => {})),
      };
      const first = { copies, count: 8, own, see: see.join(), ms: 6_000 };
      const { claim } = (await play([first])).server;

      const isCreating = founders.length > 0 || 1 + all.length >= copies;
      const joins = isCreating && founders.every((one) => one.age === 'new' && !one.listsOneMore);
      // A program that may lose its data waits for no founder.
      const starts = joins || mayLose;
      expect([acquired.has(0), acquired.has(1)]).toEqual([starts, starts]);
      expect(claim?.listed !== '').toBe(joins && !mayLose);
      const isWaiting = !mayLose && founders.some(({ age }) => age === 'resumed');
      expect(claim?.age === 'waiting').toBe(isWaiting);
    },
  );
});

it('after a restart during the creation, a partition serves exactly if the missing founders cannot have confirmed a write, or after one giveUp', async () => {
  /** How a founder is listed in two steps. */
  const fates = {
    'is back': ['resumed', 'resumed'],
    'is missing': ['', ''],
    'has left empty': ['draining', ''],
    'has left with a copy': ['draining stored', ''],
  } as const;
  type Fate = keyof typeof fates;
  const twoMissing: Fate[] = ['is missing', 'is missing'];
  const fate = fc.constantFrom<Fate>('is back', 'is back', ...(Object.keys(fates) as Fate[]));
  const scenes = fc.record({
    copies: anyCopies,
    copy: fc.constantFrom('none', 'alone', 'beside most of the copies', 'beside all'),
    founders: fc.array(fate, { minLength: 1, maxLength: 4 }),
  });
  const corners = [
    { copies: 3, copy: 'beside all' as const, founders: twoMissing },
    { copies: 3, copy: 'beside most of the copies' as const, founders: twoMissing },
    { copies: 3, copy: 'none' as const, founders: twoMissing },
    { copies: 3, copy: 'none' as const, founders: ['is missing'] as Fate[] },
    { copies: 3, copy: 'none' as const, founders: ['has left empty'] as Fate[] },
    { copies: 3, copy: 'alone' as const, founders: ['has left with a copy'] as Fate[] },
    { copies: 3, copy: 'beside most of the copies' as const, founders: ['is missing'] as Fate[] },
  ];
  await assertScenes(scenes, { inCi: 400, corners }, async ({ copies, copy, founders }) => {
    // These founders are the last to return.
    const partners = ['v', 'w', 'x', 'y'].slice(
      0,
      (copy === 'beside all' ? copies : majorityOf(copies)) - 1,
    );
    const group = membersWith(copy === 'alone' ? [] : partners);
    const note = encodeNote({
      member: group.at(-1),
      count: 1,
      founders: membersWith([...names.slice(0, founders.length), ...partners, 'z']),
      groups: new Map(copy === 'none' ? [] : [[0, group]]),
    });
    const disk = new Disk(note);
    const seen = (at: 0 | 1) => listOf(named(founders.map((one) => ({ words: fates[one][at] }))));
    const words = copy.startsWith('beside') ? 'resumed stored remembering' : 'resumed';
    const steps: Step[] = [
      { copies, own: disk.own, self: heavy, see: `${seen(0)}, z resumed wanted` },
      { see: `${seen(1)}, z resumed wanted` },
      { see: `${seen(1)}, z resumed wanted, ${each(partners, words)}`, ms: 10_000 },
    ];

    const count = (...some: Fate[]): number => founders.filter((one) => some.includes(one)).length;
    const serves = {
      none: count('is back') === founders.length,
      alone: count('is missing', 'has left with a copy') === 0,
      'beside most of the copies': count('is missing') < copies / 2,
      'beside all': true,
    }[copy];
    const { server } = await play(steps);
    // A lost last copy is named as last seen, and not as awaited.
    const namesOne = server.claim!.awaited.size + server.claim!.lastSeen.size > 0;
    expect([server.partitions.holds(0), namesOne]).toEqual([serves, !serves]);
    const giveUp: Step = { act: ({ partitions }) => partitions.giveUp() };
    disk.fetches.length = 0;
    expect((await play([...steps, giveUp])).server.partitions.holds(0)).toBe(true);
    expect(disk.fetches).toHaveLength(1);
  });
});

it('a first copy needs most of all who may start its partition, and forgets the founders exactly when they have joined it', async () => {
  const scenes = anyCopies.chain((copies) =>
    fc.record({
      // The first owners are displaced by as many others, whose claims may not yet say what they want.
      displaced: fc.array(fc.constantFrom('weightless', 'weightless', 'weightless wanted'), {
        minLength: copies - 1,
        maxLength: copies - 1,
      }),
      late: fc.constantFrom('held', 'held', 'wanted', 'new'),
    }),
  );
  const corners = [
    { displaced: ['weightless', 'weightless'] as const, late: 'held' },
    { displaced: ['weightless', 'weightless'] as const, late: 'new' },
    { displaced: ['weightless wanted', 'weightless'] as const, late: 'held' },
  ].map((one) => ({ displaced: [...one.displaced], late: one.late as 'held' }));
  await assertScenes(scenes, { inCi: 200, corners }, async ({ displaced, late }) => {
    const [copies, all] = [1 + displaced.length, named(displaced.map((words) => ({ words })))];
    const heirs = `${each(['x', 'y', 'z'].slice(0, copies - 2), 'held')}, w ${late}`;
    let note = '';
    const own = { stored: [], saveNote: (text: string) => (note = text) };
    const { server } = await play([
      { copies, own, see: each(namesOf(all), 'wanted') },
      { see: `${each(namesOf(all), 'weightless wanted')}, ${heirs}` },
      { see: `${listOf(all)}, ${heirs}`, ms: 10_000 },
    ]);
    // Once `copies` holders have synced, the former owners have lost most of theirs.
    const wanting =
      late === 'held' ? 0 : displaced.filter((words) => words.includes('wanted')).length;
    expect(server.partitions.quorumOf(0)).toBe(majorityOf(copies + wanting));
    expect(parseNote('note', note).founders === undefined).toBe(late === 'held');
  });
});

it('a server that joins a few holders needs most of `copies` for 5 s, because the other owners may be creating the partition', async () => {
  const scenes = fc.record({
    copies: anyCopies,
    holderCount: fc.integer({ min: 2, max: 4 }),
    ms: fc.constantFrom(1_500, 4_900, 5_200, 60_000),
  });
  const corners = [{ copies: 5, holderCount: 2, ms: 4_900 as const }];
  await assertScenes(scenes, { inCi: 100, corners }, async ({ copies, holderCount, ms }) => {
    const holders = names.slice(0, Math.min(holderCount, copies - 1));
    const see = each(holders, 'held enough');
    const { server } = await play([{ copies, own: { stored: [] }, see, ms }]);
    const size = ms < 5_000 ? copies : 1 + holders.length;
    expect(server.partitions.quorumOf(0)).toBe(majorityOf(size));
  });
});

it('servers that wait to join leave the partitions to the founders, are not ready, and end the creation if one is given up on them', async () => {
  const scenes = fc.record({
    copies: anyCopies,
    waiting: fc.subarray(names, { minLength: 1 }),
    hasGivenUp: fc.boolean(),
  });
  await assertScenes(scenes, { inCi: 100 }, async ({ copies, waiting, hasGivenUp }) => {
    const founders = ['w', 'x', 'y', 'z'].slice(0, copies - 1);
    const others = each(waiting, hasGivenUp ? 'count8 waiting held' : 'count8 waiting');
    const first = { copies, count: 8, own: { stored: [] }, acquire: 'hangs' } as const;
    const { server: founder } = await play([
      { ...first, see: each(founders, 'count8 new') },
      { see: `${each(waiting, 'count8')}, ${each(founders, 'count8 new')}` },
      { see: `${others}, ${each(founders, 'count8 new')}` },
    ]);
    expect(founder.claim?.age).toBe(hasGivenUp ? 'old' : 'new');
    expect(founder.claim?.wanted.size).toBe(8);

    const { server: newcomer } = await play([
      { ...first, see: '' },
      { see: each(founders, 'count8 resumed'), ms: 10_000 },
    ]);
    expect([newcomer.claim?.wanted.size, newcomer.readiness]).toEqual([0, 'starting']);
  });
});

it('first copies that go on without some owners need most of `copies`', async () => {
  const scenes = fc.record({ copies: fc.integer({ min: 3, max: 7 }), lost: fc.nat(3) });
  const corners = [{ copies: 5, lost: 2 }];
  await assertScenes(scenes, { inCi: 50, corners }, async ({ copies, lost }) => {
    const owners = names.slice(0, copies - 1);
    const staying = owners.slice(Math.min(lost, Math.ceil(copies / 2) - 1));
    const { server } = await play([
      { copies, own: { stored: [] }, see: each(owners, 'wanted') },
      { see: each(staying, 'held'), ms: 60_000 },
    ]);
    // The lost owners may have copies of their own, which one of these could join later.
    expect(server.partitions.quorumOf(0)).toBe(majorityOf(copies));
  });
});

it('first copies that await each other need only most of `copies`', async () => {
  await assertScenes(anyCopies, { inCi: 10 }, async (copies) => {
    const owners = names.slice(0, copies - 1);
    const { server } = await play([
      { copies, own: { stored: [] }, see: each(owners, 'wanted'), ms: 200 },
      { see: each(owners, 'held unsynced'), ms: 200 },
    ]);
    expect(server.partitions.quorumOf(0)).toBe(majorityOf(copies));
  });
});
