/** When a copy that does not serve may begin again, and what the copies publish for that. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { encodeNote } from '../../../src/registry/partitions/disk-note.ts';
import { markOf } from '../../../src/registry/partitions/peers.ts';
import { membersWith, noteWith, play } from '../../unit/registry/partitions/scene.ts';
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

const holder = 'held minority';
const holderCountOf = (all: readonly { state: string }[]): number =>
  all.filter(({ state }) => state.includes(holder)).length;

it('a copy resumes exactly if most of its group has no writes that it cannot get, and fetches from the holders', async () => {
  /** `group` has the others that a member remembers. */
  const member = fc.record({
    state: fc.constantFrom<string>(
      'stored',
      'stored',
      'stored',
      holder,
      holder,
      `${holder} critical`,
      '',
    ),
    group: fc.oneof(fc.constant<string[]>(['me']), fc.subarray(['me', ...names], { maxLength: 2 })),
  });
  const scenes = fc
    .record({ copies: anyCopies, members: fc.array(member, { minLength: 1, maxLength: 5 }) })
    // More holders would be a source for any new copy.
    .filter(({ copies, members }) => holderCountOf(members) <= copies / 2);
  const remembering = { state: 'stored', group: ['me'] };
  const withA = { state: 'stored', group: ['a'] };
  const corners = [
    [{ state: holder, group: ['me'] }, withA, withA],
    [{ state: holder, group: [] }, withA, remembering],
    [{ state: `${holder} critical`, group: ['me'] }, withA, withA],
    [
      { state: holder, group: ['me'] },
      { state: 'stored', group: ['a', 'f'] },
      { state: '', group: [] },
    ],
  ].map((members) => ({ copies: 3, members }));
  await assertScenes(scenes, { inCi: 600, corners }, async ({ copies, members }) => {
    const all = named(members).map(({ name, state, group: drawn }) => {
      const group = drawn.filter((other) => other !== name);
      const words = state && group.length > 0 ? `${state} with:${group.join('+')}` : state;
      return { name, state, words, group, isRemembering: state !== '' && group.includes('me') };
    });
    const disk = new Disk(noteWith(...namesOf(all)));
    const { server } = await play([{ copies, own: disk.own, see: listOf(all), ms: 6_000 }]);

    const sources = all.filter(({ state }) => state === holder);
    // A member that has forgotten this disk has confirmed its later writes within its new group.
    const witnesses = namesOf(sources.filter(({ isRemembering }) => isRemembering));
    const isCovered = ({ state, group }: (typeof all)[number]): boolean =>
      state !== '' && group.length > 0 && group.every((other) => witnesses.includes(other));
    const harmless = all.filter((one) => one.isRemembering || isCovered(one));
    const hasMost = 1 + harmless.length >= majorityOf(1 + all.length);
    // Before the group grew, most of `copies` could confirm a write by themselves.
    const awayCount = all.filter(({ state }) => state === '').length;
    const resumes = hasMost && awayCount < majorityOf(copies);
    expect(server.partitions.holds(0)).toBe(resumes);
    // With most of its group, a copy may fetch before it finds that too many disks are away.
    const fetches = hasMost && !resumes ? [] : disk.fetches;
    expect(fetches).toEqual(resumes ? [namesOf(sources)] : []);
    // The copy counts on its whole group for as long as holders are missing.
    expect(disk.remembered).toEqual(namesOf(all));
  });
});

it('a copy that returns to a served partition depends on none of the disks that it remembered before', async () => {
  const scenes = fc.record({
    copies: anyCopies,
    before: fc.subarray(names, { minLength: 1 }),
    holders: fc.subarray(names, { minLength: 1, maxLength: 4 }),
    absence: fc.constantFrom('', 'stored', 'stored remembering', 'wanted'),
    sync: fc.constantFrom('works', 'hangs', 'fails'),
  });
  await assertScenes(scenes, { inCi: 200 }, async ({ copies, before, holders, absence, sync }) => {
    const disk = new Disk(noteWith(...before));
    const former = absence === '' ? [] : before.filter((name) => !holders.includes(name));
    const see = [each(holders, 'held enough'), each(former, absence)].join();
    const { server } = await play([{ copies, own: disk.own, see, self: heavy, sync, ms: 6_000 }]);
    expect([server.partitions.holds(0), disk.remembered]).toEqual([true, holders]);
  });
});

it('a former holder takes a partition back exactly if the holders are no source, and too few to become one', async () => {
  const outnumbered = 'minority with:me+u+v+w+x+y+z';
  const scenes = anyCopies.chain((copies) =>
    fc.record({
      copies: fc.constant(copies),
      health: fc.array(fc.constantFrom<string>('', '', '', ' suspect', ' critical'), {
        minLength: copies - 2,
        maxLength: copies + 1,
      }),
      claim: fc.constantFrom<string>('enough remembering', outnumbered),
    }),
  );
  const corners = [{ copies: 3, health: ['', '', ''], claim: outnumbered }];
  await assertScenes(scenes, { inCi: 300, corners }, async ({ copies, health, claim }) => {
    const all = named(health.map((words) => ({ words: `held ${claim}${words}` })));
    const disk = new Disk(noteWith(...namesOf(all)));
    // The copy stays on the disk for as long as its `sync` hangs.
    await play([
      { copies, own: disk.own, see: listOf(all), self: { weight: 0 }, sync: 'hangs', ms: 6_000 },
    ]);
    const soundCount = health.filter((words) => words === '').length;
    const isNeeded = claim === outnumbered && soundCount < copies;
    expect(disk.fetches).toHaveLength(isNeeded ? 1 : 0);
  });
});

const states = [
  'held enough',
  holder,
  'held suspect',
  'held stale',
  'held maintenance',
  'stored',
  'wanted',
  '',
];
/** `largest` is the size of the group of a second partition on the same disk, whose other members are away. */
const publishing = fc.record({
  isRestarted: fc.boolean(),
  others: fc.array(fc.constantFrom<string>('held enough', holder, ...states), {
    minLength: 2,
    maxLength: 4,
  }),
  largest: fc.constantFrom<number>(3, 7),
});

it('a copy offers itself as a source only with most of its group, and publishes that group exactly if others need it to resume', async () => {
  const corners = [
    { isRestarted: false, others: [holder, 'stored'], largest: 7 },
    { isRestarted: false, others: [holder, 'held enough', 'stored'], largest: 7 },
  ];
  await assertScenes(
    publishing,
    { inCi: 400, corners },
    async ({ isRestarted, others, largest }) => {
      const all = named(others.map((state) => ({ state, words: state && `${state} count8` })));
      const copies = 1 + all.length;
      const large = membersWith(['u', 'v', 'w', 'x', 'y', 'z'].slice(0, largest - 1));
      const groups = new Map([membersWith(namesOf(all)), large].entries());
      const disk = new Disk(
        encodeNote({ member: large.at(-1), count: 8, founders: undefined, groups }),
      );
      const see = isRestarted ? '' : each(namesOf(all), 'held count8');
      const { server } = await play([
        { copies, count: 8, own: disk.own, see },
        // No holder is forgotten before the `sync` has ended.
        { act: ({ partitions }) => partitions.requestSync(0), sync: 'hangs', ms: 100 },
        { see: listOf(all), ms: 6_000 },
      ]);

      const members = all.filter(({ name }) => disk.remembered.includes(name));
      const isMost = (count: number): boolean => count >= majorityOf(1 + members.length);
      const holds = server.partitions.holds(0);
      const sure = members.filter(({ state }) => state === 'held enough' || state === holder);
      const sureCount = Number(holds) + sure.length;
      const { enough, largestGroup, groups: published } = server.claim!;
      expect(largestGroup).toBe(largest > copies ? largest : 0);
      // More holders than half of any group need no word of it.
      const isFew = sureCount <= Math.max(copies, largest) / 2;
      expect(enough!.has(0)).toBe(holds && isFew && isMost(sureCount));

      const isRefused =
        holds && sureCount <= copies / 2 && sure.some(({ state }) => state === holder);
      const canResume = isMost(1 + members.filter(({ state }) => /held|stored/.test(state)).length);
      const isNeeded = canResume && (!isMost(sureCount) || isRefused);
      const marks = membersWith(namesOf(members)).slice(0, -1).map(markOf);
      expect(new Set(published.keys())).toEqual(new Set(isNeeded ? marks : []));
    },
  );
});

it('one of a few holders publishes its group exactly if another lacks its own, so that the members can resume', async () => {
  const scenes = fc.record({ copies: fc.constantFrom(4, 5), lacksGroup: fc.boolean() });
  await assertScenes(scenes, { inCi: 20 }, async ({ copies, lacksGroup }) => {
    const { server } = await play([
      { copies, own: { stored: [] }, see: 'a held enough', ms: 10_000 },
      { see: `a held ${lacksGroup ? 'minority' : 'enough'}` },
    ]);
    expect([server.partitions.holds(0), server.claim?.groups.size]).toEqual([
      true,
      Number(lacksGroup),
    ]);
  });
});
