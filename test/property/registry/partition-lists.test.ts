/** A copy moves only between servers that list the same others. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { checksumOf } from '../../../src/registry/partitions/listed-members.ts';
import { membersWith, noteWith, play } from '../../unit/registry/partitions/scene.ts';
import { anyCopies, assertScenes, Disk, each, heavy, named, namesOf } from './drawn-scenes.ts';

const lists = ['the same', 'one more', 'not this server', 'nothing'] as const;

it('a new copy begins exactly if most of `copies` list the same servers as it does, and beside a few sources all usable servers; the status and the log name the others', async () => {
  const list = fc.constantFrom('the same', 'the same', ...lists);
  const scenes = fc.record({
    copies: anyCopies,
    holders: fc.array(list, { minLength: 1, maxLength: 3 }),
    areHoldersUsable: fc.constantFrom(true, true, false),
    bystanders: fc.array(fc.record({ list, isUsable: fc.boolean() }), { maxLength: 2 }),
    // Only this server's registry is frozen, and keeps one that has failed.
    hasStale: fc.boolean(),
  });
  const corners = [
    {
      hasStale: false,
      copies: 3,
      holders: ['one more' as const],
      areHoldersUsable: false,
      bystanders: [],
    },
  ];
  await assertScenes(scenes, { inCi: 400, corners }, async (scene) => {
    const { copies, holders, areHoldersUsable, bystanders, hasStale } = scene;
    const all = named([
      ...holders.map((one) => ({ list: one, isUsable: areHoldersUsable, isHolder: true })),
      ...bystanders.map((one) => ({ ...one, isHolder: false })),
    ]);
    const listings = {
      'the same': ` listing:${['me', ...namesOf(all)].join('+')}`,
      'one more': ` listing:${['me', 'x', ...namesOf(all)].join('+')}`,
      'not this server': ` listing:${namesOf(all).join('+')}`,
      nothing: '',
    };
    const seen = (isAgreed: boolean): string =>
      all
        .map(({ name, isHolder, isUsable, ...one }) => {
          const words = `${isHolder ? 'held enough' : 'old'}${isUsable ? '' : ' critical'}`;
          return `${name} weightless ${words}${listings[isAgreed ? 'the same' : one.list]}`;
        })
        .concat(hasStale ? 'z old weightless stale' : [])
        .join();
    const first = { copies, own: { stored: [] }, see: seen(false), ms: 14_000 };
    const steps = [first, { ms: 60_000 }];
    const { server } = await play(steps);

    const differs = (one: { list: string }) =>
      one.list === 'one more' || one.list === 'not this server';
    const areFew = holders.length <= copies / 2;
    const differing = all
      .filter(({ isHolder, isUsable }) => isHolder || (areFew && isUsable))
      .filter(differs);
    expect(server.claim?.listed).toBe(checksumOf(membersWith(namesOf(all))));
    const unaware = differing.length + Math.max(0, copies - holders.length);
    const begins = differing.length === 0 || unaware < copies / 2;
    expect(server.partitions.holds(0)).toBe(begins);
    const reason = server.partitions.status()?.partitions[0]?.reason ?? '';
    const naming = /does not list the same servers as (.+?)(?:;|$)/.exec(reason)?.[1];
    expect(naming?.split(' and ') ?? []).toEqual(begins ? [] : namesOf(differing));
    const warningsOf = ({ warnings }: typeof server) =>
      warnings.filter((one) => one.includes('the same servers'));
    expect(warningsOf(server)).toHaveLength(
      Number(!begins && all.some((one) => one.isUsable && differs(one))),
    );

    const { server: later } = await play([first, { see: seen(true), ms: 60_000 }]);
    expect([later.partitions.holds(0), warningsOf(later)]).toEqual([true, []]);
  });
});

it('a copy that most of its group remembers resumes, whomever the others list', async () => {
  const scenes = fc.record({ copies: fc.constantFrom(3, 5), isRemembered: fc.boolean() });
  await assertScenes(scenes, { inCi: 20 }, async ({ copies, isRemembered }) => {
    const group = ['a', 'b', 'c', 'd'].slice(0, copies - 1);
    const words = `held enough listing:a+x${isRemembered ? ' remembering' : ''}`;
    const { own } = new Disk(noteWith(...group));
    const see = each(group.slice(1), words);
    const { server } = await play([{ copies, own, self: heavy, see, ms: 10_000 }]);
    expect(server.partitions.holds(0)).toBe(isRemembered);
  });
});

it('a partition without holders starts whomever the others list, and nothing is reported of a server that may lose its data', async () => {
  const scenes = fc.record({ copies: anyCopies, mayLose: fc.boolean() });
  await assertScenes(scenes, { inCi: 20 }, async ({ copies, mayLose }) => {
    const own = { stored: [], startEmpty: mayLose ? 'always' : 'never' } as const;
    const { server, time, outcome } = await play([
      {
        copies,
        own,
        see: `a old listing:a${mayLose ? ' held' : ''}`,
        acquire: 'deaf',
        ms: mayLose ? 20_000 : 100,
      },
      { act: ({ partitions }) => partitions.giveUp(), ms: 100 },
    ]);
    expect(outcome).toContain(mayLose ? 'acquiring' : 'acquire lost');
    expect(JSON.stringify([server.warnings, server.partitions.status()])).not.toContain(
      'the same servers',
    );
    server.partitions.close();
    await time.run(60_000);
    expect(server.warnings.join()).not.toContain('the same servers');
  });
});
