/** The snapshot file syncs the clocks of events and queries, so that they survive a power loss. */

import { expect, it } from 'vitest';

import { MemoryDisk } from '../../support/snapshot/memory-disk.ts';
import { at, joined, openWorld, path } from '../../support/snapshot/snapshot-fixture.ts';
import type { World } from '../../support/snapshot/snapshot-fixture.ts';

const syncs = ({ disk }: World): number =>
  disk.deeds.filter((deed) => deed === `sync ${path}`).length;

it('syncs neither at rest nor for members', async () => {
  const world = await openWorld();
  await world.tell(joined('a', at(1)), { memberTime: 5 });
  await world.pass(60_000);
  expect([world.state.clocks, syncs(world)]).toEqual([[5, 0, 0], 0]);
});

it.each(['eventTime', 'queryTime'])('syncs once after %s has risen', async (clock) => {
  const world = await openWorld();
  await world.tell([], { [clock]: 1 });
  await world.pass(500);
  expect(world.disk.deeds.at(-1)).toBe(`sync ${path}`);
  await world.pass(60_000);
  expect(syncs(world)).toBe(1);
});

it('syncs twice a second under a stream of events', async () => {
  const world = await openWorld();
  for (let eventTime = 1; eventTime <= 199; eventTime += 1) {
    await world.tell([], { eventTime });
    await world.pass(50);
  }
  expect(syncs(world)).toBe(20);
});

it('appends while a sync hangs, and then syncs what it has appended', async () => {
  const world = await openWorld();
  world.disk.hold('sync');
  for (const eventTime of [1, 2, 3]) {
    await world.tell([], { eventTime });
    await world.pass(500);
    expect(world.state.clocks).toEqual([0, eventTime, 0]);
  }
  world.disk.letGo();
  await world.pass(1);
  expect(syncs(world)).toBe(2);
});

it('does not compact a file that is being synced', async () => {
  const world = await openWorld(new MemoryDisk(), { compactBytesMin: 10 });
  world.disk.hold('sync');
  await world.tell([], { eventTime: 1 });
  await world.pass(1_000);
  expect([...world.disk.files.keys()]).toEqual([path]);
  world.disk.letGo();
  await world.pass(1);
  expect(world.file.stats.compactions).toBe(1);
});

it('warns once each time that syncs begin to fail', async () => {
  const world = await openWorld();
  const warnings: number[] = [];
  for (const isBroken of [true, true, false, true]) {
    world.disk.broken.clear();
    if (isBroken) world.disk.broken.add('sync');
    await world.tell([], { eventTime: world.clocks.eventTime + 1 });
    await world.pass(500);
    warnings.push(world.notes.filter(({ text }) => text.includes('power fails')).length);
  }
  expect(warnings).toEqual([1, 1, 1, 2]);
});
