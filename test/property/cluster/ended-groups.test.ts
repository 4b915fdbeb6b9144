/** Survivors know within seconds which processes have ended, and do not mistake a rejecting firewall for that. */
// @module-tag long

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { seededRandom, shuffle } from '../../../src/utils/random.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { createSimulation, startCluster } from '../../../src/testing/index.ts';
import { cases } from '../../support/runner/cases.ts';
import { expectOverall } from '../../support/runner/counterexample.ts';
import { size } from '../../support/runner/night.ts';

const seeds = fc.noShrink(fc.nat(2 ** 31 - 1));
const quiet = { checks: 'sampled', trace: 'off' } as const;

const endings = (nodesMax: number) =>
  fc.record({
    seed: seeds,
    nodes: fc.integer({ min: 2, max: nodesMax }),
    percent: fc.integer({ min: 1, max: 100 }),
    /** The number of runs of neighbouring names that end. With 0, the names are scattered. */
    runs: fc.constantFrom(1, 1, 2, 5, 0),
    overMs: fc.constantFrom(0, 20, 100, 1_000, 3_000),
  });

type Ending = ReturnType<typeof endings> extends fc.Arbitrary<infer T> ? T : never;

/** Who ends when, earliest first. At least one process ends, and at least one survives. */
function planOf(names: readonly string[], { seed, nodes, percent, runs, overMs }: Ending) {
  const random = seededRandom(seed);
  const count = Math.min(nodes - 1, Math.ceil((percent * nodes) / 100));
  return names
    .toSorted()
    .map((name, at) => ({ name, rank: runs === 0 ? random() : ((at + seed) * runs) % nodes }))
    .toSorted((one, other) => one.rank - other.rank)
    .slice(0, count)
    .map(({ name }) => ({ name, atMs: Math.floor(random() * overMs) }))
    .toSorted((one, other) => one.atMs - other.atMs);
}

it('whichever of up to 100 processes end, every survivor knows within 10 s, and mostly within 3', async () => {
  const tookMs: number[] = [];
  const property = fc.property(endings(100), (ending) => {
    const sim = createSimulation({ ...quiet, seed: ending.seed });
    sim.startSettled(ending.nodes);
    sim.run(3_000);
    const plan = planOf([...sim.nodes.keys()], ending);
    for (const { name, atMs } of plan) sim.at(atMs, () => sim.crash(name));
    sim.run(plan.at(-1)!.atMs + 1);
    const isKnown = () =>
      sim.liveNodes.every((node) => plan.every(({ name }) => node.statusOf(name) === 'failed'));
    tookMs.push(sim.runUntil(isKnown, { withinMs: 10_000, everyMs: 100 }));
    sim.assertConverged();
  });
  await fc.assert(property, {
    numRuns: cases(size({ ci: 30, night: 100 })),
    plugins: [fc.unbiased()],
  });
  expectOverall(() =>
    expect(tookMs.filter((ms) => ms <= 3_000).length).toBeGreaterThan(0.9 * tookMs.length),
  );
});

it('scaling down without a leave freezes no registry, and removes the instances within 10 s', async () => {
  const property = fc.property(endings(30), async (ending) => {
    let wasFrozen = false;
    const cluster = await startCluster({ nodes: ending.nodes, seed: ending.seed }, async (node) => {
      const registry = await createRegistry(node);
      registry.freeze$.subscribe(({ isFrozen }) => (wasFrozen ||= isFrozen));
      await registry.register({ service: 'web', port: 80 });
      return registry;
    });
    await cluster.run(5_000);
    const start = cluster.now;
    for (const { name, atMs } of planOf(cluster.names, ending)) {
      await cluster.run(Math.max(0, start + atMs - cluster.now));
      cluster.crash(name);
    }
    await cluster.run(10_000);
    const survivors = [...cluster.apps.keys()].toSorted();
    for (const registry of cluster.apps.values()) {
      expect(
        registry
          .resolve('web')
          .map(({ node }) => node)
          .toSorted(),
      ).toEqual(survivors);
    }
    expect(wasFrozen).toBe(false);
    for (const name of survivors) cluster.crash(name);
  });
  await fc.assert(property, {
    numRuns: cases(size({ ci: 15, night: 40 })),
    plugins: [fc.unbiased()],
  });
});

it('a firewall that rejects between two groups makes no live process look ended, also while others end', async () => {
  const sides = fc.integer({ min: 2, max: 10 });
  const scenarios = fc.record({
    seed: seeds,
    left: sides,
    right: sides,
    gateways: fc.integer({ min: 1, max: 6 }),
    ended: fc.nat(6),
    isScattered: fc.boolean(),
    firewallAtMs: fc.constantFrom(0, 4_000, 6_000, 6_200),
  });
  const property = fc.property(scenarios, (scenario) => {
    const sim = createSimulation({ ...quiet, seed: scenario.seed, trace: 'full' });
    sim.startSettled(scenario.left + scenario.ended + scenario.right + scenario.gateways);
    const names = [...sim.nodes.keys()].toSorted();
    if (scenario.isScattered) shuffle(names, seededRandom(scenario.seed));
    const [left, ended, right] = [scenario.left, scenario.ended, scenario.right].map((count) =>
      names.splice(0, count),
    );
    sim.at(scenario.firewallAtMs, () => {
      sim.faults.link(left, right, { isBlocked: true, isRejected: true });
      sim.faults.link(right, left, { isBlocked: true, isRejected: true });
    });
    for (const name of ended!) sim.at(6_000, () => sim.crash(name));
    sim.run(18_000);
    const found = sim
      .traceLines()
      .flatMap((line) => / node-failed (\S+) .*\(process gone/.exec(line)?.[1] ?? []);
    expect(found.filter((name) => !ended!.includes(name))).toEqual([]);
    expect(found.length > 0).toBe(scenario.ended > 0);
  });
  await fc.assert(property, {
    numRuns: cases(size({ ci: 20, night: 60 })),
    plugins: [fc.unbiased()],
  });
});
