/** Until the creation is over, each server remembers whom it has met, so that no partition starts a second time. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { encodeNote, parseNote } from '../../../src/registry/partitions/disk-note.ts';
import { nodeOfMember } from '../../../src/registry/partitions/peers.ts';
import { membersWith, noteWith, play } from '../../unit/registry/partitions/scene.ts';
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

const foundersIn = (note: string | undefined): string[] | undefined =>
  parseNote('note', note).founders?.map(nodeOfMember);

it('a lone first copy resumes, or an unfinished partition starts, exactly if no founder knows of disks that are away', async () => {
  const objections = ['old', 'resumed missingFounders', 'resumed listing:x'];
  const scenes = fc.record({
    hasCopy: fc.boolean(),
    founders: fc.array(fc.constantFrom('resumed', 'resumed', 'resumed', ...objections), {
      minLength: 2,
      maxLength: 3,
    }),
    // Their records may be from before the cut.
    areBackFromCut: fc.boolean(),
    ms: fc.constantFrom(4_000, 6_000),
  });
  await assertScenes(scenes, { inCi: 300 }, async ({ hasCopy, founders, areBackFromCut, ms }) => {
    const all = named(founders.map((words) => ({ words })));
    const [member] = membersWith([]);
    const groups = new Map(hasCopy ? [[0, [member!]]] : []);
    const note = encodeNote({ member, count: 1, founders: membersWith(namesOf(all)), groups });
    const { server } = await play([
      { copies: 1 + all.length, own: new Disk(note).own, see: areBackFromCut ? 'a resumed' : '' },
      { see: '' },
      { see: listOf(all), ms },
    ]);
    const isSure =
      founders.every((words) => words === 'resumed') && !(areBackFromCut && ms < 5_000);
    expect(server.partitions.holds(0)).toBe(isSure);
  });
});

it('a server that joins the creation notes all that it meets, until each partition has a holder and no copy is unconfirmed', async () => {
  const scenes = fc.record({
    others: fc.array(
      fc.constantFrom('founder', 'founder', 'founder', 'unconfirmed', 'founder listing:x', 'old'),
      {
        minLength: 1,
        maxLength: 2,
      },
    ),
    isAnotherUnserved: fc.boolean(),
    isSaveSlow: fc.boolean(),
  });
  await assertScenes(scenes, { inCi: 300 }, async ({ others, isAnotherUnserved, isSaveSlow }) => {
    const count = isAnotherUnserved ? 8 : 1;
    const layout = isAnotherUnserved ? 'count8 ' : '';
    const all = named(others.map((words) => ({ words: `${layout}weightless ${words}` })));
    const holders = (nodes: string[], words: string) =>
      each(nodes, `${layout}held enough ${words}`);
    let [note, isStuck] = ['', false];
    const saveNote = (text: string) => (isStuck ? new Promise(() => {}) : (note = text));
    const { server } = await play([
      {
        copies: 3,
        count,
        own: { stored: [], saveNote },
        see: holders(['v', 'w'], 'unconfirmed'),
        ms: 6_000,
      },
      { see: `${holders(['v', 'w'], 'unconfirmed')}, ${listOf(all)}` },
      {
        see: `${holders(['v', 'w', 'x'], 'unconfirmed')}, ${listOf(all)}`,
        act: () => (isStuck = isSaveSlow),
      },
      { see: `${holders(['v', 'w', 'x'], 'founder')}, ${listOf(all)}` },
    ]);
    const isConfirmed = others.every((words) => words === 'founder') && !isSaveSlow;
    const isOver = others.includes('old') || (isConfirmed && !isAnotherUnserved);
    expect(server.claim?.creation).toEqual(
      isOver ? undefined : { hasUnconfirmed: isSaveSlow, missesFounders: false },
    );
    const met = [...namesOf(all), 'me', 'v', 'w', ...(isSaveSlow ? [] : ['x'])];
    expect(foundersIn(note)).toEqual(isOver ? undefined : met);
  });
});

it('a founder says that it misses another exactly unless that one is listed, or has left without data', async () => {
  const fates = {
    stays: ['founder', 'founder'],
    fails: ['founder', ''],
    'leaves empty': ['founder draining', ''],
    'leaves with a copy': ['founder draining stored', ''],
  } as const;
  const fate = fc.constantFrom(...(Object.keys(fates) as (keyof typeof fates)[]));
  await assertScenes(fc.array(fate, { minLength: 1, maxLength: 3 }), { inCi: 100 }, async (all) => {
    const seen = (at: 0 | 1): string =>
      `${each(['v', 'w'], 'held unconfirmed')}, ${listOf(named(all.map((one) => ({ words: fates[one][at] }))))}`;
    const { server } = await play([
      { copies: 3, own: { stored: [] }, see: seen(0) },
      { see: seen(1) },
    ]);
    const missesOne = all.some((one) => one === 'fails' || one === 'leaves with a copy');
    expect(server.claim?.creation?.missesFounders).toBe(missesOne);
  });
});

it('a first copy that has lost an owner is confirmed exactly if the other owners list the same servers', async () => {
  const scenes = fc.record({
    copies: fc.constantFrom(3, 5),
    isLost: fc.boolean(),
    isAgreed: fc.boolean(),
  });
  await assertScenes(scenes, { inCi: 50 }, async ({ copies, isLost, isAgreed }) => {
    const owners = names.slice(0, copies - 1);
    const staying = owners.slice(Number(isLost));
    const list = isAgreed ? ['me', ...staying] : ['me', 'x', ...owners];
    const { server } = await play([
      { copies, own: { stored: [] }, see: each(owners, 'wanted') },
      { see: each(staying, `unconfirmed held unsynced listing:${list.join('+')}`) },
    ]);
    // One that still lists the lost owner may be behind the same cut.
    expect(server.claim?.creation?.hasUnconfirmed).toBe(isLost && !isAgreed);
  });
});

it('a first copy no longer waits for further owners exactly when `copies` usable holders have synced', async () => {
  const scenes = fc.record({
    copies: anyCopies,
    last: fc.constantFrom('held', 'held unsynced', 'held maintenance', 'weightless'),
  });
  await assertScenes(scenes, { inCi: 50 }, async ({ copies, last }) => {
    const [latest = '', ...owners] = names.slice(0, copies - 1);
    const steps: Step[] = [
      { copies, own: { stored: [] }, self: heavy, see: each([latest, ...owners], 'wanted') },
      {
        see: `${each(owners, 'unconfirmed held weightless')}, ${latest} unconfirmed ${last}, x new wanted`,
      },
    ];
    expect((await play(steps)).server.claim?.creation?.hasUnconfirmed).toBe(last !== 'held');
  });
});

it('a lone first copy that has withdrawn stays unconfirmed, however many others hold its partition', async () => {
  await assertScenes(anyCopies, { inCi: 10 }, async (copies) => {
    const { server } = await play([
      { copies, own: { stored: [] }, see: each(names.slice(0, copies - 1), 'wanted') },
      { see: '', acquire: 'hangs' },
      { see: each(names.slice(0, copies), 'founder held weightless') },
    ]);
    expect(server.claim?.creation?.hasUnconfirmed).toBe(true);
  });
});

it('an owner without a copy can stop unless the creation goes on and too few others hold its partition', async () => {
  const scenes = fc.record({ copies: anyCopies, holderCount: fc.nat(4), isCreating: fc.boolean() });
  await assertScenes(scenes, { inCi: 100 }, async ({ copies, holderCount, isCreating }) => {
    const words = isCreating ? 'unconfirmed' : 'old';
    const see = `${each(names.slice(0, holderCount), `${words} held enough`)}, x ${words}`;
    const { server } = await play([
      { copies, own: { stored: [] }, self: heavy, see, acquire: 'hangs' },
    ]);
    const own = server.partitions.status()?.servers.find(({ node }) => node === 'me');
    expect(own?.canStop).toBe(!isCreating || holderCount >= copies - 1);
  });
});

it('a server notes founders exactly if it has taken part in the creation, and has a copy that is still unconfirmed', async () => {
  const starts = {
    'too early': { see: '' },
    'in the creation': { see: 'a wanted, b wanted' },
    'after the creation': { see: 'a old held enough, b old wanted' },
    'with a note from after the creation': {
      see: 'a unconfirmed wanted',
      own: new Disk(noteWith()).own,
    },
  } satisfies Record<string, Step>;
  const start = fc.constantFrom(...(Object.keys(starts) as (keyof typeof starts)[]));
  const corners = Object.keys(starts) as (keyof typeof starts)[];
  await assertScenes(start, { inCi: 10, corners }, async (when) => {
    let note: string | undefined;
    const { see, own }: Step = starts[when];
    const first = {
      copies: 3,
      see,
      own: { stored: [], ...own, saveNote: (text: string) => (note = text) },
    };
    const takesPart = when === 'in the creation';
    expect((await play([first])).server.claim?.creation !== undefined).toBe(takesPart);
    await play([first, { see: `${see}, x old weightless` }]);
    expect(note && foundersIn(note)).toEqual(takesPart ? ['a', 'b', 'me', 'x'] : undefined);
  });
});

it('an unused disk copies nothing before it has joined the creation, and notes no founders if it is given up', async () => {
  const scenes = fc.record({ copies: anyCopies, isAgreed: fc.boolean() });
  await assertScenes(scenes, { inCi: 20 }, async ({ copies, isAgreed }) => {
    const notes: string[] = [];
    const disk = new Disk();
    const own = { ...disk.own, saveNote: (text: string) => notes.push(text) };
    const holders = each(names.slice(0, copies), 'count8 new held weightless');
    const see = `${holders}, x count8 new weightless${isAgreed ? '' : ' listing:x'}`;
    const { server, time } = await play([{ copies, count: 8, own, see }]);
    expect(disk.fetches.length > 0).toBe(isAgreed);
    server.partitions.giveUp();
    await time.run(1_000);
    expect(foundersIn(notes[0]) !== undefined).toBe(isAgreed);
  });
});
