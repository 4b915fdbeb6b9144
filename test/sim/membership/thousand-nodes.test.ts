/**
 * A thousand nodes in one process, which boot from one. Services change while members come and go; then ten
 * nodes crash, the network loses 30 %, and a part is cut off and comes back. Prints what it took.
 */
// @module-tag night

import { beforeAll, describe, expect, it } from 'vitest';
import { createSimulation } from '../../../src/testing/index.ts';
import type { NodeView, Simulation } from '../../../src/testing/index.ts';

const nodes = 1_000;
const everyMs = 500;

/** When 99 % of a thousand know of a change, by the formula of Serf's own simulator, and a fifth. */
const changeKnownMs = 1_530 * 1.2;

describe(`${nodes} nodes`, { timeout: 1_200_000 }, () => {
  const sim = createSimulation({
    seed: 299,
    nodes,
    registry: true,
    checks: 'sampled',
    trace: 'off',
    eventsKept: 0,
  });
  const report = reporter(sim);

  // Half of what all this costs, so it is done once.
  beforeAll(() => {
    report('converged', sim.runUntilConverged({ withinMs: 60_000, everyMs }));
  });

  it('learn of a change of services within the predicted time, while members come and go', () => {
    // Gossip about members has its own queue, and does not hold this up (memberlist #299).
    comeAndGo(sim, 5_000);
    sim.run(500);
    const known = ['n5', 'n137', 'n500', 'n999'].map((owner) => knownAfter(sim, owner));
    report('four changes known to 99 %, the slowest', Math.max(...known));
    expect(Math.max(...known)).toBeLessThanOrEqual(changeKnownMs);
    sim.checkAll();
  });

  it('converge after ten crashes, 30 % packet loss and a partition', () => {
    const crashed = Array.from({ length: 10 }, (_, index) => `n${100 * index + 50}`);
    for (const id of crashed) sim.crash(id);
    report('10 crashes seen by all', sim.runUntilConverged({ withinMs: 120_000, everyMs }));

    sim.faults.network({ lossRate: 0.3 });
    sim.setTags('n7', { role: 'web' });
    const seesTag = (node: NodeView): boolean => node.members.get('n7')?.tags.get('role') === 'web';
    const told = (): boolean => sim.liveNodes.every(seesTag);
    report('a tag told to all under 30 % loss', sim.runUntil(told, { withinMs: 60_000, everyMs }));
    sim.faults.network({ lossRate: 0 });

    const ids = [...sim.nodes.keys()];
    sim.faults.partition(ids.slice(0, 20), ids.slice(20));
    sim.run(5_000);
    sim.faults.heal();
    report('a partition healed', sim.runUntilConverged({ withinMs: 900_000, everyMs: 2_000 }));

    sim.checkAll();
    // Without the visitors, who came and went.
    const live = sim.liveNodes.filter(({ id }) => id.startsWith('n'));
    expect(live).toHaveLength(nodes - crashed.length);
    expect(live.every((node) => node.statusOf('n50') === 'failed')).toBe(true);
  });
});

/** Says how far a simulation is, and what it has cost. */
function reporter(sim: Simulation) {
  const startedAt = performance.now();
  return (what: string, tookMs: number): void => {
    const wallS = ((performance.now() - startedAt) / 1_000).toFixed(0);
    const cpuS = (process.cpuUsage().user / 1e6).toFixed(0);
    const memoryMb = (process.memoryUsage().rss / 1e6).toFixed(0);
    const { packets, packetsLost, streams } = sim.traffic;
    process.stdout.write(
      `  ${what}: ${(tookMs / 1_000).toFixed(1)} virtual s. So far ${wallS} s of wall time, ` +
        `${cpuS} s of CPU, ${memoryMb} MB, ${packets} packets (${packetsLost} lost), ${streams} streams.\n`,
    );
  };
}

/** Ten visitors join, change their tags and leave, ten times a second for `forMs`. */
function comeAndGo(sim: Simulation, forMs: number): void {
  for (let count = 0; count * 100 < forMs; count += 1) {
    sim.at(count * 100, () => {
      const visitor = `v${Math.floor(count / 4) % 10}`;
      const isUp = sim.nodes.get(visitor)?.isUp ?? false;
      if (!sim.nodes.has(visitor)) sim.start({ id: visitor, via: ['n1'], registry: false });
      else if (!isUp) sim.restart(visitor, { via: ['n2'] });
      else if (count % 4 === 3) sim.leave(visitor);
      else sim.setTags(visitor, { count: `${count}` });
    });
  }
}

/** Has a node offer something; returns when 99 % of the others know, in virtual ms. */
function knownAfter(sim: Simulation, owner: string): number {
  sim.register(owner, { log: `${owner} at ${sim.now}`.padEnd(300, '.') });
  const version = sim.node(owner).catalogue?.self.version ?? 0;
  const hosts = sim.liveNodes.filter(({ catalogue }) => catalogue !== undefined);
  const know = (): number =>
    hosts.filter(({ catalogue }) => (catalogue?.head(owner)?.version ?? 0) >= version).length;
  return sim.runUntil(() => know() >= hosts.length * 0.99, { withinMs: 15_000, everyMs: 20 });
}
