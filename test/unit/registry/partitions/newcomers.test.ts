/** When a server that brings an unused disk to a running cluster is ready, so that a deploy may stop the next one. */

import { expect, it } from 'vitest';

import type { FleetOptions } from '../../../support/partitions/disk-fleet.ts';
import { all, site } from './site.ts';

/** The server c has gone for good, so that the newcomer d will own all partitions. */
async function withVacancy(options?: Partial<FleetOptions>) {
  const scenario = site(options);
  const { start, crash, run, at, disk } = scenario;
  await start('abc');
  await crash('c', 20_000);
  return {
    ...scenario,
    readiness: () => disk('d').server!.readiness,
    untilHeld: async () => {
      for (let ms = 0; ms < 10_000 && !all.every((partition) => at('d').holds(partition)); ms += 10)
        await run(10);
    },
  };
}

it('is ready when the others have had time to learn that it holds its partitions', async () => {
  const { start, run, untilHeld, readiness } = await withVacancy();
  await start('d', 0).then(untilHeld);
  await run(500);
  expect(readiness()).toBe('starting');
  await run(2_500);
  expect(readiness()).toBe('ready');
});

it('does not wait for that with a used disk', async () => {
  const { start, run, disk, untilHeld, readiness } = await withVacancy();
  disk('d').text = '{"version":1,"count":2,"members":[],"groups":[]}';
  await start('d', 0).then(untilHeld);
  await run(500);
  expect(readiness()).toBe('ready');
});

it('waits for its first sync', async () => {
  const { start, run, readiness } = await withVacancy({ syncMs: [100, 100, 100, 8_000] });
  await start('d', 6_000);
  expect(readiness()).toBe('starting');
  await run(20_000);
  expect(readiness()).toBe('ready');
});

it('does not wait for a sync that keeps failing', async () => {
  const { start, run, disk, readiness } = await withVacancy({ copyMs: 1_000 });
  for (const name of 'ab') disk(name).fault = 'full but for the note';
  await start('d', 500);
  for (const file of disk('d').files.values()) file.add(-1);
  await run(15_000);
  expect([disk('d').server!.claim?.failure, readiness()]).toEqual(['sync-ENOSPC', 'ready']);
});

it.each([
  [false, 'starting'],
  [true, 'ready'],
])('beside a suspected owner, with isFrozen %s, is %s', async (isFrozen, expected) => {
  const { start, run, disk, readiness } = await withVacancy();
  disk('b').server!.change({ nodeStatus: 'suspect' });
  await start('d', 0);
  disk('d').server!.freeze(isFrozen);
  await run(5_000);
  expect(readiness()).toBe(expected);
});

it('waits until the partitions of an owner that has just died have moved', async () => {
  const { start, crash, run, disk } = site();
  await start('abcd');
  await start('e', 100);
  await crash('d', 9_000);
  expect(disk('e').server!.readiness).toBe('starting');
  await run(6_000);
  expect(disk('e').server!.readiness).toBe('ready');
});
