/** The roll call in whole clusters: it finds lost machines soon, and spares the members that are well. */

import { expect, it } from 'vitest';

import { createRegistry } from '../../../src/registry/index.ts';
import { createSimulation, startCluster } from '../../../src/testing/index.ts';
import type { Simulation } from '../../../src/testing/index.ts';
import { msUntilFailed } from '../../support/simulation/lost-machines.ts';

function settled(nodes: number, seed: number): Simulation {
  const sim = createSimulation({ seed, checks: 'sampled', trace: 'off' });
  sim.startSettled(nodes);
  sim.run(5_000);
  return sim;
}

function failuresIn({ liveNodes }: Simulation): number {
  return liveNodes.reduce((sum, node) => sum + node.eventCount('member-failed'), 0);
}

it.each([1, 2, 3])(
  'pods whose addresses go right after them fail within 15 s (seed %i)',
  (seed) => {
    const sim = settled(30, seed);
    const ended = [...sim.nodes.keys()].toSorted().filter((_, at) => at % 10 > 0);
    for (const id of ended) sim.crash(id);
    sim.run(500);
    sim.faults.link(undefined, ended, { isBlocked: true });
    sim.run(14_500);
    const statuses = sim.liveNodes.flatMap((node) => ended.map((id) => node.statusOf(id)));
    expect(new Set(statuses)).toEqual(new Set(['failed']));
  },
);

it.each([100, 270, 298])('%i lost machines of 300 fail within 30 s', { tags: 'long' }, (lost) => {
  expect(msUntilFailed({ seed: 1, nodes: 300, lost })).toBeLessThanOrEqual(30_000);
});

it('why names the roll call and its relay, and resolve follows when the freeze ends', async () => {
  const cluster = await startCluster({ nodes: 10, seed: 1 }, async (node) => {
    const registry = await createRegistry(node);
    await registry.register({ service: 'web', port: 80 });
    return registry;
  });
  await cluster.run(5_000);
  const lost = cluster.names.slice(2);
  for (const name of lost) cluster.crash(name, { host: true });
  await cluster.run(9_000);
  for (const name of lost) {
    expect(JSON.stringify(cluster.node('n1').why(name))).toContain(
      'It had missed a roll call by n1, in which n2 had no answer from it either (nack)',
    );
  }
  expect(cluster.apps.get('n1')!.resolve('web')).toHaveLength(10);
  await cluster.run(10_000);
  expect(cluster.apps.get('n1')!.resolve('web')).toHaveLength(2);
});

it.each([1, 4, 20])(
  'a cut of 4 s around %i of 40 members fails nobody',
  { tags: 'long' },
  (size) => {
    const sim = settled(40, size);
    sim.faults.isolate([...sim.nodes.keys()].slice(0, size));
    sim.run(4_000);
    sim.faults.heal();
    sim.run(15_000);
    sim.assertConverged();
    expect(failuresIn(sim)).toBe(0);
  },
);

it('two halves that have failed each other meet again within a second of the cut', () => {
  const sim = settled(12, 1);
  sim.faults.isolate([...sim.nodes.keys()].slice(6));
  sim.run(15_000);
  expect(failuresIn(sim)).toBe(12 * 6);
  sim.faults.heal();
  expect(sim.runUntilConverged({ everyMs: 100 })).toBeLessThanOrEqual(1_000);
});

it('survivors with a round trip of 300 ms wait for each other’s nacks', () => {
  const sim = settled(10, 1);
  sim.faults.network({ delay: { kind: 'uniform', minMs: 145, maxMs: 150 } });
  sim.run(30_000);
  for (const { id } of sim.liveNodes.slice(2)) sim.crash(id, { host: true });
  sim.run(9_000);
  expect(failuresIn(sim)).toBe(2 * 8);
});

it('the survivors become quiet again', () => {
  const sim = settled(20, 1);
  for (const { id } of sim.liveNodes.slice(3)) sim.crash(id, { host: true });
  sim.run(60_000);
  const before = sim.traffic.packets;
  sim.run(30_000);
  // Each sends a ping and an ack a second, and tries a few reconnects.
  expect((sim.traffic.packets - before) / 3 / 30).toBeLessThan(2.5);
  expect(sim.liveNodes.filter((node) => node.stats().isCutOff)).toEqual([]);
});

/** Lets five members run for 250 ms after each pause of 4 s. */
function starve(sim: Simulation, pauses: number): void {
  for (let count = 0; count < pauses; count += 1) {
    for (const { id } of sim.liveNodes.slice(-5)) sim.faults.pause(id, 4_000);
    sim.run(4_250);
  }
}

it(
  'members that keep pausing do not fail, and are not probed by every node in each pause',
  { tags: 'long' },
  () => {
    const sim = settled(20, 1);
    starve(sim, 5);
    const before = sim.traffic.streams;
    starve(sim, 20);
    // SWIM alone opens about three connections to a member in each pause. A roll call of every node would add fifteen.
    expect((sim.traffic.streams - before) / 5 / 20).toBeLessThan(10);
    expect(failuresIn(sim)).toBe(0);
  },
);

it(
  'slow members that vanish with the majority fail as soon as the others',
  { tags: 'long' },
  () => {
    const sim = settled(20, 1);
    starve(sim, 5);
    sim.run(1_000);
    for (const { id } of sim.liveNodes.slice(2)) sim.crash(id, { host: true });
    sim.run(10_000);
    expect(failuresIn(sim)).toBe(2 * 18);
  },
);
