/** The snapshot file syncs the clocks of events and queries, so that they survive a power loss. */

import { expect, it } from 'vitest';

import { MemoryDisk } from '../../support/snapshot/memory-disk.ts';
import { at, joined, openFixture, path } from '../../support/snapshot/snapshot-fixture.ts';
import type { SnapshotFixture } from '../../support/snapshot/snapshot-fixture.ts';

const syncs = ({ disk }: SnapshotFixture): number =>
  disk.deeds.filter((deed) => deed === `sync ${path}`).length;

it('syncs neither at rest nor for members', async () => {
  const fixture = await openFixture();
  await fixture.tell(joined('a', at(1)), { memberTime: 5 });
  await fixture.pass(60_000);
  expect([fixture.state.clocks, syncs(fixture)]).toEqual([[5, 0, 0], 0]);
});

it.each(['eventTime', 'queryTime'])('syncs once after %s has risen', async (clock) => {
  const fixture = await openFixture();
  await fixture.tell([], { [clock]: 1 });
  await fixture.pass(500);
  expect(fixture.disk.deeds.at(-1)).toBe(`sync ${path}`);
  await fixture.pass(60_000);
  expect(syncs(fixture)).toBe(1);
});

it('syncs twice a second under a stream of events', async () => {
  const fixture = await openFixture();
  for (let eventTime = 1; eventTime <= 199; eventTime += 1) {
    await fixture.tell([], { eventTime });
    await fixture.pass(50);
  }
  expect(syncs(fixture)).toBe(20);
});

it('appends while a sync hangs, and then syncs what it has appended', async () => {
  const fixture = await openFixture();
  fixture.disk.hold('sync');
  for (const eventTime of [1, 2, 3]) {
    await fixture.tell([], { eventTime });
    await fixture.pass(500);
    expect(fixture.state.clocks).toEqual([0, eventTime, 0]);
  }
  fixture.disk.letGo();
  await fixture.pass(1);
  expect(syncs(fixture)).toBe(2);
});

it('does not compact a file that is being synced', async () => {
  const fixture = await openFixture(new MemoryDisk(), { compactBytesMin: 10 });
  fixture.disk.hold('sync');
  await fixture.tell([], { eventTime: 1 });
  await fixture.pass(1_000);
  expect([...fixture.disk.files.keys()]).toEqual([path]);
  fixture.disk.letGo();
  await fixture.pass(1);
  expect(fixture.file.stats.compactions).toBe(1);
});

it('warns once each time that syncs begin to fail', async () => {
  const fixture = await openFixture();
  const warnings: number[] = [];
  for (const isBroken of [true, true, false, true]) {
    fixture.disk.broken.clear();
    if (isBroken) fixture.disk.broken.add('sync');
    await fixture.tell([], { eventTime: fixture.clocks.eventTime + 1 });
    await fixture.pass(500);
    warnings.push(fixture.notes.filter(({ text }) => text.includes('power fails')).length);
  }
  expect(warnings).toEqual([1, 1, 1, 2]);
});
