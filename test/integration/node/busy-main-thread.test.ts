/** No member suspects a node whose main thread is busy for seconds. */
// @module-tag long

import { expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { startHostedNode } from '../../support/nodes/folkmoot-host.ts';
import type { BusyWork } from '../../support/nodes/folkmoot-host.ts';
import { aliveView, allSee } from '../../support/agents/view.ts';

const works: readonly BusyWork[] = ['loop', 'garbage', 'heap snapshot'];
/** Longer than the local profile takes from the first missed probe to a failure. */
const busyMs = 5_000;

it.concurrent.each(works)('nobody suspects a node whose main thread is busy: %s', async (work) => {
  await using resources = new Resources();
  const watcher = resources.add(await startHostedNode({ name: 'watcher' }));
  const subject = resources.add(await startHostedNode({ name: 'subject' }));
  await subject.join(watcher.address);
  await allSee([watcher, subject], aliveView([watcher, subject]));
  const { probes } = await watcher.stats();
  await subject.host.keepBusy(work, busyMs);
  // There is nobody else to probe.
  expect((await watcher.stats()).probes - probes).toBeGreaterThanOrEqual(3);
  expect(await watcher.suspicions()).toEqual([]);
  expect(await watcher.events()).not.toContainEqual('member-failed subject');
});
