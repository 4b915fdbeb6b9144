/** What the proof of `agreement.ts` leaves out: saving before publishing, founding, merging and giving up. */

import { isDeepStrictEqual } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import type { Disk } from '../../../support/partitions/disk-fleet.ts';
import { play } from './scenario.ts';
import { all, site } from './site.ts';

// The back-off of the calls has jitter.
const { random } = Math;
beforeAll(() => void (Math.random = () => 0.5));
afterAll(() => void (Math.random = random));

describe('a row', () => {
  const publishedBy = ({ server }: Disk) => server!.claim!.rows.map(([row]) => row);

  it('shows no promise before that is saved, so a majority of full disks moves nothing', async () => {
    const { start, disk, crash, run, write, reads, fleet } = site();
    await start('abc');
    write('a');
    await crash('c', 11_000);
    disk('b').fault = 'full';
    await start('d', 20_000);
    expect(publishedBy(disk('b'))).not.toEqual([]);
    expect(publishedBy(disk('b')).filter(({ promised }) => promised)).toEqual([]);
    expect([fleet.holdersOf(0).length, reads('a')]).toEqual([2, 'right right']);
    disk('b').fault = undefined;
    await run(20_000);
    expect([fleet.holdersOf(0).length, reads('d')]).toEqual([3, 'right right']);
  });

  it('never shows more than the note has, while all disks are slow', async () => {
    const { start, disk, crash, run, fleet } = site({ saveMs: 800 });
    await start('abc', 10_000);
    await crash('c', 11_000);
    await start('d', 0);
    const shown = new Set<string>();
    for (let ms = 0; ms < 15_000; ms += 10) {
      await run(10);
      for (const { note, server } of fleet.running) {
        for (const [row, partitions] of server.claim?.rows ?? []) {
          const saved = note?.rows.get(partitions[0]!);
          if ((saved?.epoch ?? -1) > row.epoch) continue;
          for (const field of ['promised', 'voted'] as const) {
            if (row[field])
              shown.add(isDeepStrictEqual(saved?.[field], row[field]) ? field : 'unsaved');
          }
          if (row.copy === 'whole') shown.add(saved?.copy === 'whole' ? 'whole' : 'unsaved');
        }
      }
    }
    expect(shown).toEqual(new Set(['promised', 'voted', 'whole']));
    expect(disk('d').note?.rows.get(0)?.epoch).toBe(2);
  });

  it('is no longer published once its partition waits for disks that are away', async () => {
    const { start, crash, fleet, awaited } = site();
    await start('abcde');
    const [first, second] = fleet.holdersOf(0).map(({ name }) => name);
    await crash(`${first}${second}`, 30_000);
    expect(awaited(fleet.running[0]!.name)).toBe(`${first}${second}`);
    expect(fleet.running.flatMap(publishedBy)).toEqual([]);
  });
});

describe('bootstrap', () => {
  it('needs as many nodes as copies', async () => {
    const { start, fleet, write, reads } = site();
    await start('ab');
    expect(fleet.clusters.size).toBe(0);
    await start('c');
    write('a');
    expect([fleet.clusters.size, reads('c')]).toEqual([1, 'right right']);
  });

  it('goes on without an empty disk that cannot save its note, which joins when it can', async () => {
    const { start, disk, run, write, reads, fleet, at } = site();
    disk('c').fault = 'full';
    await start('abcd');
    write('a');
    expect(at('a').status()?.counts).toMatchObject({ 'no-holder': 0, 'under-replicated': 0 });
    disk('c').fault = undefined;
    await run(20_000);
    expect(Object.values(at('a').status()!.counts)).toEqual([0, 0, 0, 0]);
    expect([fleet.clusters.size, disk('c').files.size > 0, reads('c')]).toEqual([
      1,
      true,
      'right right',
    ]);
  });

  it('is never empty for disks that have listed data, even after their restart', async () => {
    const { start, crash, fill, remember, fleet } = site();
    fill('a');
    remember('a', 'abc');
    await start('a');
    await start('xyz');
    await crash('axyz');
    await start('xyz', 30_000);
    expect(fleet.clusters.size).toBe(0);
  });

  describe('from notes of version 1', () => {
    function upgraded() {
      const scenario = site();
      for (const name of 'abc') {
        scenario.fill(name);
        scenario.remember(name, 'abc');
      }
      return scenario;
    }

    it('waits for all disks, names the missing one, and takes it under a new name', async () => {
      const { start, disk, reads, awaited } = upgraded();
      await start('abx');
      expect([reads('a'), awaited('a')]).toEqual(['fails fails', 'c']);
      disk('c').name = 'd';
      await start('d', 10_000);
      expect(reads('a')).toBe('right right');
    });

    it('takes no unused disk for the one that had its name', async () => {
      const { start, disk, reads, awaited } = upgraded();
      disk('c').name = 'z';
      await start('abc');
      expect([reads('a'), awaited('a')]).toEqual(['fails fails', 'c']);
    });

    it('still waits after a restart, when the notes have version 2', async () => {
      const { start, crash, reads, disk } = upgraded();
      await start('abx');
      await crash('abx');
      expect(disk('a').text).toContain('"version":2');
      await start('abx');
      expect(reads('a')).toBe('fails fails');
      await start('c', 10_000);
      expect(reads('a')).toBe('right right');
    });

    it('goes on without a disk after giveUp, and gets its records when it returns', async () => {
      const { start, at, run, reads } = upgraded();
      await start('ab');
      expect(at('a').giveUp()).toEqual(all);
      await run(5_000);
      expect(reads('a')).toBe('stale stale');
      await start('c', 10_000);
      expect(reads('a')).toBe('right right');
    });

    it('names a disk that cannot save its note, and gets its records after giveUp', async () => {
      const { start, disk, at, run, reads } = upgraded();
      disk('c').fault = 'full';
      await start('abc');
      const { conditions, reason } = at('a').status()!.partitions[0]!;
      expect(conditions).toEqual(['no-holder', 'stuck']);
      expect(reason).toMatch(/saveNote fails with ENOSPC on c.*c cannot save a note: .*-give-up/);
      expect(() => at('c').giveUp()).toThrow(/ENOSPC.*Give up on another server/);
      expect(at('a').giveUp()).toEqual(all);
      await run(5_000);
      expect(reads('a')).toBe('right right');
    });

    it('refuses to give up only some partitions, which would leave the others without groups', async () => {
      const { start, at, reads } = upgraded();
      await start('ab');
      expect(at('a').giveUp([])).toEqual([]);
      expect(() => at('a').giveUp([0, 0])).toThrow(/start the missing disks, or give them all up/);
      await start('c', 10_000);
      expect(reads('a')).toBe('right right');
    });

    it('goes on after giveUp on two servers at the same moment', async () => {
      const { start, at, run, write, reads } = upgraded();
      await start('ab');
      for (const name of 'ab') expect(at(name).giveUp()).toEqual(all);
      await run(5_000);
      write('a');
      await start('c', 10_000);
      expect(reads('a')).toBe('right right');
    });

    it('does not count a file that the note lacks', async () => {
      const { start, fill, remember, reads, at } = site({ copies: 1 });
      fill('a');
      remember('a', 'a', [0]);
      await start('a');
      expect(reads('a')).toBe('fails fails');
      expect(at('a').status()?.partitions[0]?.reason).toContain('needs a copy of each partition');
      fill('b', [1]);
      remember('b', 'b', [1]);
      await start('b', 10_000);
      expect(reads('a')).toBe('right right');
    });
  });

  it('from files without a note serves those, and the other partitions when a disk brings them', async () => {
    const { start, fill, reads, fleet } = site();
    fleet.startEmpty = 'never';
    for (const name of 'abc') fill(name, [0]);
    for (const name of 'de') fill(name, [1]);
    await start('ab');
    expect(fleet.clusters.size).toBe(0);
    await start('c');
    expect(reads('a')).toBe('right fails');
    await start('de', 15_000);
    expect(reads('a')).toBe('right right');
  });

  it('from files without a note says how many servers it needs', async () => {
    const { start, fill, fleet, at } = site();
    fill('a');
    await start('b');
    fleet.startEmpty = 'never';
    await start('a');
    expect(at('b').status()?.partitions[0]?.reason).toContain('needs 3 servers, and has 2');
  });

  it.each([
    ['a held earlier', true],
    ['a held earlier suspect', false],
    ['a held earlier, b held onDisk', false],
  ])('beside %s is refused: %s', async (see, isRefused) => {
    const scenario = play([{ before: see }]).then(() => '', String);
    expect((await scenario).includes('stop them all')).toBe(isRefused);
  });
});

describe('clusters that meet', () => {
  it.each(['def', 'defg'])('merge, and keep the records of both: abc and %s', async (others) => {
    const { start, fleet, write, reads, run } = site();
    fleet.network.cut(['a', 'b', 'c']);
    await start(`abc${others}`);
    for (const name of 'ad') write(name);
    expect(fleet.clusters.size).toBe(2);
    const before = fleet.disks.map(({ note }) => note!);
    fleet.network.cut([]);
    await run(20_000);
    expect([reads('a'), reads('d'), fleet.holdersOf(0).length]).toEqual([
      'right right',
      'right right',
      3,
    ]);
    const changed = fleet.disks.filter(({ note }, at) => note!.cluster !== before[at]!.cluster);
    expect(changed).toHaveLength(3);
    for (const { note, server } of changed) {
      expect(before.map(({ disk }) => disk)).not.toContain(note!.disk);
      expect(server!.warnings.join()).toContain('has belonged to another cluster');
    }
  });

  it('give no stale read while the one that gives way sends its records', async () => {
    const { start, fleet, write, reads, run, disk } = site({ syncMs: 2_000 });
    fleet.network.cut(['a', 'b', 'c']);
    await start('abcdefg', 10_000);
    write('a');
    fleet.network.cut([]);
    for (let ms = 0; ms < 10_000; ms += 100) {
      await run(100);
      expect(reads('a') + reads('d')).not.toContain('stale');
    }
    expect([disk('a').note?.cluster, reads('a')]).toEqual([disk('d').note?.cluster, 'right right']);
  });

  it('give no stale read for as long as those records find no room, say why, and merge then', async () => {
    const { start, fleet, write, run, disk, reads, at } = site();
    fleet.network.cut(['a', 'b', 'c']);
    await start('abcdefg');
    write('a');
    for (const name of 'defg') disk(name).fault = 'full but for the note';
    fleet.network.cut([]);
    await run(300_000);
    expect([reads('a'), reads('d')]).toEqual(['right right', 'right right']);
    expect(at('d').status()?.partitions[0]?.reason).toContain('sync fails with ENOSPC on a');
    for (const name of 'defg') disk(name).fault = undefined;
    await run(20_000);
    expect([disk('a').note?.cluster, reads('d')]).toEqual([disk('d').note?.cluster, 'right right']);
  });

  it('leave a running service alone while a leftover disk cannot send its records', async () => {
    const { start, crash, at, run, write, reads, disk } = site();
    await start('x');
    at('x').giveUp();
    await run(3_000);
    write('x');
    await crash('x');
    await start('abc');
    disk('c').fault = 'full but for the note';
    await start('x', 0);
    for (let ms = 0; ms < 10_000; ms += 500) await run(500).then(() => write('a'));
    disk('c').fault = undefined;
    await run(20_000);
    expect(reads('a')).toBe('right right');
  });

  it('leave a running service alone, although the leftover disk has every partition', async () => {
    const { start, crash, at, run, write, reads } = site();
    await start('x');
    at('x').giveUp();
    await run(3_000);
    write('x');
    await crash('x');
    await start('abc');
    write('a');
    await start('x', 0);
    for (let ms = 0; ms < 10_000; ms += 100) {
      await run(100);
      expect(['a', 'b', 'c'].filter((name) => at(name).holds(0)).length).toBeGreaterThan(1);
    }
    expect(reads('a')).toBe('right right');
  });

  it('stay apart while neither has a holder', async () => {
    const { start, crash, write, reads, fleet } = site();
    for (const names of ['abc', 'def']) {
      await start(names);
      write(names[0]!);
      await crash(names);
    }
    const before = fleet.disks.map(({ text }) => text);
    await start('ad');
    expect(fleet.disks.map(({ text }) => text)).toEqual(before);
    await start('b', 20_000);
    await start('e', 20_000);
    expect(reads('a')).toBe('right right');
  });
});

describe('giving up', () => {
  it('leaves a partition alone that has its majority', async () => {
    const { start, crash, at } = site();
    await start('abc');
    await crash('c', 30_000);
    expect(at('a').giveUp()).toEqual([]);
  });

  it.each(['a', 'd', 'ad'])(
    'on %s goes on with the last copy, and takes the old disks back',
    async (names) => {
      const { start, crash, at, run, write, reads } = site();
      await start('abc');
      write('a');
      await crash('bc', 30_000);
      await start('d');
      for (const name of names) expect(at(name).giveUp()).toEqual(all);
      await run(5_000);
      write('d');
      await start('bc', 20_000);
      expect([reads('a'), reads('b')]).toEqual(['right right', 'right right']);
    },
  );

  it('on a server without a copy reaches a replica that was away, and not at some later restart', async () => {
    const { start, crash, fleet, disk, at, run, write, reads } = site();
    await start('abc');
    await crash('bc', 30_000);
    await start('d', 0);
    disk('d').server!.change({ weight: 0 });
    await run(5_000);
    fleet.end(disk('a'), 'silent');
    expect(at('d').giveUp()).toEqual(all);
    await run(20_000);
    await start('a', 5_000);
    expect(all.map((one) => at('a').holds(one))).toEqual([true, true]);
    await start('bc', 20_000);
    write('a');
    expect(reads('b')).toBe('right right');
  });

  it.each(['de', 'def'])(
    'on %s goes on without the last copy if its disk cannot vote, and gets its records',
    async (names) => {
      const { start, crash, disk, at, run, write, reads, fleet } = site();
      await start('abc');
      write('a');
      await crash('bc', 30_000);
      await start(names);
      disk('a').fault = 'full';
      // The disk notices its fault only when it has to save the first new era.
      for (const _ of [1, 2]) {
        expect(at('d').giveUp()).toEqual(all);
        await run(30_000);
      }
      expect([reads('d'), fleet.holdersOf(0).length]).toEqual(['right right', names.length]);
    },
  );

  it('on both sides of a cut loses no record of either', async () => {
    const { start, fleet, at, run, write, reads } = site({ copies: 2 });
    await start('ab');
    fleet.network.cut(['a']);
    await run(20_000);
    for (const name of 'ab') expect(at(name).giveUp()).toEqual(all);
    await run(5_000);
    for (const name of 'ab') write(name);
    fleet.network.cut([]);
    await run(20_000);
    expect([reads('a'), fleet.holdersOf(0).length]).toEqual(['right right', 2]);
  });

  it('ends the wait of a holder whose only replica has died during the move', async () => {
    const { start, crash, at, run, write, reads, awaited, disk } = site({
      copies: 1,
      syncMs: 5_000,
    });
    await start('a');
    write('a');
    void disk('a').server!.stop();
    await start('b', 2_000);
    await crash('a', 20_000);
    expect([at('b').holds(0), reads('b'), awaited('b')]).toEqual([true, 'fails fails', 'a']);
    expect(at('b').giveUp()).toEqual(all);
    await run(5_000);
    expect(reads('b')).toBe('right right');
  });
});

it.each([undefined, [], [1], 'me'])('quorumOf refuses %j as the asked nodes', async (asked) => {
  const { partitions } = (await play([{ copies: 1 }])).server;
  expect(() => partitions.quorumOf(0, asked as never)).toThrow('array of strings');
});
