/** A copy moves only between servers that list the same others. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { checksumOf } from '../../../src/registry/partitions/listed-members.ts';
import { membersWith, noteWith, play } from '../../unit/registry/partitions/scene.ts';
import { assertScenes, Disk, each, heavy, named, namesOf } from './drawn-scenes.ts';

const lists = ['the same', 'one more', 'not this server', 'nothing'] as const;

it('a new copy begins exactly if its sources list the same servers, and beside a few sources all usable servers; the status and the log name the others', async () => {
  const list = fc.constantFrom('the same', 'the same', ...lists);
  const scenes = fc.record({
    copies: fc.integer({ min: 1, max: 5 }),
    holders: fc.array(list, { minLength: 1, maxLength: 3 }),
    bystanders: fc.array(fc.record({ list, isUsable: fc.boolean() }), { maxLength: 2 }),
    // Only this server's registry is frozen, and keeps one that has failed.
    hasStale: fc.boolean(),
  });
  await assertScenes(scenes, { inCi: 400 }, async ({ copies, holders, bystanders, hasStale }) => {
    const all = named([
      ...holders.map((one) => ({ list: one, isUsable: true, isHolder: true })),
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

    const areFew = copies > 2 && holders.length <= copies / 2;
    const differing = all
      .filter(({ isHolder, isUsable }) => isHolder || (areFew && isUsable))
      .filter((one) => one.list === 'one more' || one.list === 'not this server');
    expect(server.claim?.listed).toBe(checksumOf(membersWith(namesOf(all))));
    expect(server.partitions.holds(0)).toBe(differing.length === 0);
    const reason = server.partitions.status()?.partitions[0]?.reason ?? '';
    const naming = /does not list the same servers as (.+?)(?:;|$)/.exec(reason)?.[1];
    expect(naming?.split(' and ') ?? []).toEqual(namesOf(differing));
    const warningsOf = ({ warnings }: typeof server) =>
      warnings.filter((one) => one.includes('the same servers'));
    expect(warningsOf(server)).toHaveLength(Math.min(1, differing.length));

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
