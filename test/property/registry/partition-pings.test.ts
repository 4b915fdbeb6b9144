/** A finished copy serves only when its sources are known to hear of it. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { noteWith, play } from '../../unit/registry/partitions/scene.ts';
import { instancesOf, Server, Time } from '../../unit/registry/partitions/world.ts';
import { anyCopies, assertScenes, Disk, each, named, names, namesOf } from './drawn-scenes.ts';

const answers = [
  'answers',
  'is silent',
  'answers an earlier ping',
  'answers another process',
  'is of an earlier release',
] as const;

it('a copy serves exactly when the disks that may not hear of it are too few to go on by themselves', async () => {
  const scenes = fc.record({
    copies: anyCopies,
    holders: fc.array(fc.constantFrom('answers', 'answers', ...answers), {
      minLength: 2,
      maxLength: 5,
    }),
    disk: fc.constantFrom('unused', 'remembers the holders', 'remembers others'),
    // The groups of a partition that moves have four disks.
    isMoving: fc.boolean(),
  });
  await assertScenes(scenes, { inCi: 600 }, async ({ copies, holders, disk, isMoving }) => {
    const all = named(holders.map((answer) => ({ answer })));
    const seen = (wordOf: (answer: (typeof answers)[number]) => string): string =>
      all
        .map(({ name, answer }) => {
          const words = `${name} held enough weightless${isMoving ? ' moving' : ''}`;
          return answer === 'is of an earlier release' ? words : `${words} ${wordOf(answer)}`;
        })
        .join();
    const notes = {
      unused: undefined,
      'remembers the holders': noteWith(...namesOf(all)),
      'remembers others': noteWith('x', 'y'),
    };
    const { own } = new Disk(notes[disk]);
    const { server, time } = await play([{ copies, own, see: seen(() => 'silent'), ms: 7_000 }]);
    const { id = 'none', serial = 1 } = server.claim?.ping ?? {};
    const pongs: Record<string, string> = {
      answers: `pong:${id}+${serial}`,
      'answers an earlier ping': `pong:${id}+${serial - 1}`,
      'answers another process': `pong:other+${serial}`,
    };
    server.see(
      instancesOf(
        seen((answer) => pongs[answer] ?? 'silent'),
        copies,
      ),
    );
    await time.run(100);

    const silent = holders.filter(
      (one) => one !== 'answers' && one !== 'is of an earlier release',
    ).length;
    const disks = Math.max(copies, isMoving ? 4 : 0) - Number(disk === 'remembers the holders');
    const serves = silent === 0 || silent + Math.max(0, disks - holders.length) < copies / 2;
    expect([server.partitions.holds(0), server.claim?.ping === undefined]).toEqual([
      serves,
      serves,
    ]);
  });
});

it('a copy that nobody answers leaves the note as it was, and is made again from the holders that are left', async () => {
  const scenes = fc.record({
    copies: anyCopies,
    end: fc.constantFrom('the sources go', 'the sources go during the save', 'the ping times out'),
    remembered: fc.constantFrom<string[]>([], ['v', 'w']),
  });
  await assertScenes(scenes, { inCi: 100 }, async ({ copies, end, remembered }) => {
    const disk = new Disk(remembered.length === 0 ? undefined : noteWith(...remembered));
    const sources = names.slice(0, copies - 1);
    const saved = Promise.withResolvers<void>();
    const saveNote = async (text: string): Promise<void> => {
      if (end === 'the sources go during the save' && disk.fetches.length > 0) await saved.promise;
      disk.own.saveNote?.(text);
    };
    const { server, time } = await play([
      {
        copies,
        own: { ...disk.own, saveNote },
        see: each(sources, 'held enough weightless silent'),
      },
      end === 'the ping times out'
        ? { see: each(sources, 'held enough weightless silent listing:x'), ms: 30_000 }
        : { see: '', ms: 100 },
      { act: () => saved.resolve(), ms: 100 },
    ]);
    expect([disk.remembered, server.claim?.ping]).toEqual([remembered, undefined]);
    server.see(instancesOf(each(['x', 'y', 'z'], 'held enough weightless'), copies));
    await time.run(10_000);
    expect([server.partitions.holds(0), disk.fetches]).toEqual([true, [sources, ['x', 'y', 'z']]]);
  });
});

it('a copy waits for an answer also from holders in maintenance, unless it resumes, is given up, or may be lost', async () => {
  const kinds = ['is new', 'resumes', 'is given up', 'may be lost'] as const;
  await assertScenes(fc.constantFrom(...kinds), { inCi: 4, corners: kinds }, async (kind) => {
    const disk = new Disk(kind === 'resumes' ? noteWith('a', 'b') : undefined);
    const own = { ...disk.own, startEmpty: kind === 'may be lost' ? 'always' : 'never' } as const;
    const isLone = kind === 'resumes' || kind === 'is given up';
    const see = isLone
      ? 'a held minority remembering silent'
      : each(['a', 'b'], 'held enough maintenance silent');
    const { server } = await play([
      { copies: 3, own, see },
      { act: ({ partitions }) => kind === 'is given up' && partitions.giveUp() },
    ]);
    expect([disk.fetches.length, server.partitions.holds(0)]).toEqual([1, kind !== 'is new']);
  });
});

it('only the sources answer, and one ping covers the copies that finish together', async () => {
  const scenes = fc.record({
    count: fc.integer({ min: 1, max: 60 }),
    lagMs: fc.constantFrom(1, 300),
  });
  await assertScenes(scenes, { inCi: 10 }, async ({ count, lagMs }) => {
    const time = new Time();
    const servers: Server[] = [];
    const serials = new Set<number>();
    const answering = new Set<string>();
    const start = async (node: string, weight: number): Promise<Server> => {
      const server = new Server(time, node, { count, copies: 3 });
      servers.push(server);
      server.onPublish = () => {
        if (server.claim?.ping) serials.add(server.claim.ping.serial);
        if (server.claim?.pongs?.size) answering.add(node);
        const records = servers.map(({ instance }) => instance);
        time.after(lagMs, () =>
          servers.forEach((one) =>
            one.see(records.filter((record) => record.node !== one.instance.node)),
          ),
        );
      };
      server.change({ weight });
      await server.partitions.own({
        id: 'log',
        stored: [],
        note: undefined,
        saveNote() {},
        acquire() {},
        sync() {},
        release() {},
      });
      return server;
    };
    for (const node of ['a', 'b', 'c']) await start(node, 1);
    await start('bystander', 0);
    await time.run(10_000);
    serials.clear();
    const newcomer = await start('d', 1_000);
    await time.run(10_000);
    expect(newcomer.claim?.held.length).toBeGreaterThan(count / 2);
    expect([...answering].sort()).toEqual(['a', 'b', 'c']);
    expect(serials.size).toBeLessThanOrEqual(2);
  });
});

it('a server says whom it lists, and answers the first 64 pings, exactly with three copies or more', async () => {
  const scenes = fc.record({
    copies: fc.integer({ min: 1, max: 4 }),
    count: fc.constantFrom(0, 3, 64, 70),
  });
  const corners = [{ copies: 3, count: 70 as const }];
  await assertScenes(scenes, { inCi: 30, corners }, async ({ copies, count }) => {
    const ids = Array.from({ length: count }, (_, at) => 999 - at);
    const see = ids.map((id) => `n${id} old weightless ping:${id}+me`).join();
    const { claim } = (await play([{ copies, own: new Disk(noteWith()).own, see, ms: 100 }]))
      .server;
    const first = ids.map(String).sort().slice(0, 64);
    expect(claim?.pongs?.keys().toArray()).toEqual(copies > 2 ? first : undefined);
    expect(claim?.listed !== '').toBe(copies > 2);
  });
});
