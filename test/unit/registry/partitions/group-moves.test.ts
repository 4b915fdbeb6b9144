/** How a group moves around dead, full and bad disks, and stops. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { site } from './site.ts';

// The back-off of the calls has jitter.
const { random } = Math;
beforeAll(() => void (Math.random = () => 0.5));
afterAll(() => void (Math.random = random));

describe('a group', () => {
  it('restores two lost copies from the third, and not before that is back', async () => {
    const { start, crash, disk, write, reads } = site();
    await start('abc');
    write('a');
    await crash('abc');
    for (const name of 'bc') disk(name).files.delete(0);
    await start('bc');
    expect(reads('b')).toBe('fails right');
    await start('a', 10_000);
    expect(reads('b')).toBe('right right');
  });

  it.each([200, 1_000, 2_000])(
    'takes no copy that is reported bad %i ms after its acquire began',
    async (ms) => {
      const { start, crash, disk, at, run, write, reads } = site({ saveMs: 800 });
      await start('abc', 10_000);
      write('a');
      await crash('c', 11_000);
      await start('d', 0);
      while (!disk('d').files.has(0)) await run(10);
      await run(ms);
      expect(at('d').holds(0)).toBe(false);
      disk('d').files.delete(0);
      at('d').reportBadCopy(0);
      for (let tries = 0; tries < 2_000 && !at('d').holds(0); tries += 1) await run(10);
      expect([disk('d').files.get(0)?.size, reads('a')]).toEqual([1, 'right right']);
    },
  );

  it('takes a stand-in for a new disk that cannot save its note', async () => {
    const { start, crash, disk, at } = site();
    await start('abcd');
    disk('e').fault = 'full';
    await start('e', 0);
    await crash('a', 20_000);
    const { counts, partitions } = at('b').status()!;
    expect(counts).toEqual({ 'no-holder': 0, 'under-replicated': 0, stuck: 1, moving: 0 });
    expect(partitions.map(({ reason }) => reason)).toContain(
      'saveNote fails with ENOSPC on e, which gives way',
    );
  });

  it('that cannot vote blames the full disk, and not the acquire that waits for it', async () => {
    const { start, crash, disk, at } = site();
    await start('abc');
    disk('b').fault = 'full';
    await crash('c', 11_000);
    await start('d', 70_000);
    const { conditions, failing } = at('a').status()!.partitions[0]!;
    expect([conditions.includes('stuck'), failing]).toEqual([true, ['b']]);
  });

  it('moves off full disks, each of which has a record that the others lack', async () => {
    const { start, disk, fleet } = site();
    await start('abc');
    for (const [at, name] of ['a', 'b', 'c'].entries()) {
      for (const file of disk(name).files.values()) file.add(-at);
      disk(name).fault = 'full but for the note';
    }
    await start('def', 60_000);
    const holders = fleet.holdersOf(1).map(({ name, files }) => `${name} ${files.get(1)!.size}`);
    expect(holders).toEqual(['d 3', 'e 3', 'f 3']);
  });

  it('of two copies replaces a dead one with the vote of its witness', async () => {
    const { start, crash, fleet, write, reads } = site({ copies: 2 });
    await start('abc');
    write('a');
    await crash(fleet.holdersOf(0)[0]!.name, 20_000);
    expect([reads(fleet.running[0]!.name), fleet.holdersOf(0).length]).toEqual(['right right', 2]);
  });

  it('of two servers makes a planned restart hand over', async () => {
    const { start, fleet, disk, at, run } = site({ copies: 2 });
    await start('ab');
    void at('b').planRestart();
    void disk('b')
      .server!.stop()
      .then(() => fleet.end(disk('b'), 'left'));
    await run(30_000);
    expect([disk('b').server, at('a').holds(0), at('a').quorumOf(0, ['a'])]).toEqual([
      undefined,
      true,
      1,
    ]);
  });

  it('makes a stop fail that takes its majority away', async () => {
    const { start, disk, run } = site({ copies: 2 });
    await start('ab');
    disk('a').fault = 'full';
    const stop = disk('b').server!.stop();
    await run(21_000);
    expect((await stop).error?.code).toBe('ERR_TIMEOUT');
  });
});
