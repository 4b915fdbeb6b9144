/** After the last fault a cluster converges in bounded time: all live nodes see the same members. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { cases } from '../../support/runner/cases.ts';
import { lay, networks } from '../../support/simulation/networks.ts';
import { anything, conflicts, newCluster, settle, playScenario } from './scenarios.ts';
import type { SimulationOptions } from '../../../src/testing/index.ts';

const converges = (scenarios: typeof anything, options: SimulationOptions = {}) =>
  fc.property(scenarios, (scenario) => {
    const cluster = newCluster(scenario.seed, options);
    playScenario(cluster, scenario);
    settle(cluster);
  });

it('all nodes agree on the members after any faults', async () => {
  await fc.assert(converges(anything), { numRuns: cases(60) });
});

it('all nodes agree on the members after any faults, with the profile local', async () => {
  await fc.assert(converges(anything, { profile: 'local' }), { numRuns: cases(30) });
});

it('all nodes agree on the members, even if they act on timeouts before they read their sockets', async () => {
  await fc.assert(converges(anything, { driver: 'naive' }), { numRuns: cases(30) });
});

it('all nodes agree after any conflict of joins, leaves, forced leaves, restarts and tags', async () => {
  await fc.assert(converges(conflicts), { numRuns: cases(60) });
});

it('all nodes list the new tags of a node that restarts with them, however soon', async () => {
  const restarts = fc.record({
    name: fc.constantFrom('n4', 'n5', 'n6'),
    afterMs: fc.constantFrom(0, 0, 500, 20_000),
    role: fc.constantFrom('web', 'db'),
  });
  const scenario = fc.array(restarts, { minLength: 1, maxLength: 4 });
  const property = fc.property(fc.nat(0xffff), scenario, (seed, steps) => {
    const { simulation } = newCluster(seed);
    for (const { name, afterMs, role } of steps) {
      simulation.crash(name, { host: true });
      simulation.run(afterMs);
      simulation.restart(name, { tags: { role }, via: ['n1'] });
      simulation.runUntilConverged({ withinMs: 60_000 });
      for (const node of simulation.liveNodes)
        expect(node.members.get(name)?.tags.get('role')).toBe(role);
    }
  });
  await fc.assert(property, { numRuns: cases(60) });
});

it('all nodes agree on the members after any faults, on any network', async () => {
  const property = fc.property(anything, networks, (scenario, network) => {
    const cluster = newCluster(scenario.seed);
    const { faults, nodes } = cluster.simulation;
    const names = [...nodes.keys()];
    lay(network, faults, names);
    faults.reject(names.slice(scenario.seed % names.length), 1_000);
    playScenario(cluster, scenario);
    settle(cluster);
  });
  await fc.assert(property, { numRuns: cases(30) });
});

it('every queue stays within its limit, and the nodes still agree', async () => {
  const limits = { broadcastQueueMax: 4, eventSlots: 8, querySlots: 8 };
  await fc.assert(converges(anything, { limits }), { numRuns: cases(30) });
});
