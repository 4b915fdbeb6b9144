/** Machines whose time is set while nodes run: by hours, days and back, as after a wrong start or a long sleep. */
// @module-tag long

import { expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { startHost } from '../../support/nodes/folkmoot-host.ts';
import type { HostedNode } from '../../support/nodes/folkmoot-host.ts';
import { aliveView, allSee, allSeeStatus } from '../../support/agents/view.ts';
import { waitFor } from '../../support/results/wait-for.ts';

const hourMs = 3_600_000;
const jumps = [hourMs, -400 * 24 * hourMs, 400 * 24 * hourMs, 0];

it('members whose clocks jump suspect nobody, forget nobody, and still see who dies', async () => {
  await using resources = new Resources();
  const nodes: HostedNode[] = [];
  for (const name of ['a', 'b', 'c', 'd']) {
    const host = resources.add(await startHost({ hasOwnClock: true }));
    // A failed member is forgotten after a minute, not after what a clock says.
    const limits = { reconnectTimeoutMs: 60_000, reapIntervalMs: 200, reconnectIntervalMs: 500 };
    const node = await host.createNode({ name, limits });
    if (nodes[0] !== undefined) await node.join(nodes[0].address);
    nodes.push(node);
  }
  const [a, b, c, d] = nodes;
  if (!a || !b || !c || !d) throw new Error('four nodes');
  await allSee(nodes, aliveView(nodes));
  for (const [turn, jumpMs] of jumps.entries()) {
    const now = await a.host.setClock(jumpMs);
    expect(Math.abs(now - Date.now() - jumpMs)).toBeLessThan(60_000);
    await b.host.setClock(-jumpMs || 1);
    // A whole round of what members do all the time: probes, gossip, events about themselves.
    const { probes } = await c.stats();
    await waitFor(async () => (await c.stats()).probes > probes + 1, { describe: 'c probes on' });
    await d.setTags({ turn: String(turn) });
    await allSee(nodes, aliveView(nodes));
  }
  for (const node of nodes) expect(await node.suspicions()).toEqual([]);

  await a.host.setClock(hourMs);
  await d.host.kill();
  await allSeeStatus([a, b, c], 'd', 'failed');
  await a.host.setClock(48 * hourMs);
  const told = (await a.told()).filter(({ kind }) => kind !== 'member-suspect');
  const times = told.map(({ at }) => at);
  expect(times).toEqual(times.toSorted((one, other) => one - other));
  await allSeeStatus([a, b, c], 'd', 'failed');
});
