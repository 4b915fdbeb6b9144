/** What may happen to a cluster whose nodes offer services, as scenarios that fast-check draws and shrinks. */

import * as fc from 'fast-check';
import { createSimulation } from '../../../src/testing/index.ts';
import { ScenarioRun } from '../../../src/testing/scenarios/scenario.ts';
import type { Operation, Simulation, SimulationOptions } from '../../../src/testing/index.ts';
import { waits } from '../../support/runner/waits.ts';
import { canHappen, isAlive, scenarios, playScenario } from '../cluster/scenarios.ts';
import type { Cluster, Scenario } from '../cluster/scenarios.ts';

const ids = ['n1', 'n2', 'n3', 'n4', 'n5'];
const id = fc.constantFrom(...ids);
const some = fc.uniqueArray(id, { minLength: 1, maxLength: 3 });
const via = fc.constant(ids);
const protocol = fc.constantFrom('all' as const, 'udp' as const, 'tcp' as const);
const memory = fc.constantFrom('checkpoint' as const, 'none' as const);
const rate = fc.constantFrom(0, 0.1, 0.5);

/** Few ids and few texts, so that the same is set, deleted and set again; one that fits no packet. */
const service = fc.constantFrom('a', 'b', 'c', 'd');
const text = fc.oneof(
  { weight: 8, arbitrary: fc.constantFrom('1', '2', '3', '4') },
  { weight: 1, arbitrary: fc.constant('x'.repeat(1_000)) },
);

const run = waits(1_000, 5_000, 30_000).map((forMs) => ({ kind: 'run', forMs }) as const);

const register = fc.record({
  kind: fc.constant('register' as const),
  node: id,
  services: fc.dictionary(service, text, { minKeys: 1, maxKeys: 4, noNullPrototype: true }),
});
const deregister = fc.record({
  kind: fc.constant('deregister' as const),
  node: id,
  ids: fc.uniqueArray(service, { minLength: 1, maxLength: 3 }),
});
const down = fc.record({
  kind: fc.constant('crash' as const),
  nodes: id.map((node) => [node]),
  host: fc.boolean(),
});
/** A leave has come to its end. */
const leaveMs = 6_000;
const up = fc.record({ kind: fc.constant('restart' as const), node: id, memory, via });

/**
 * A crash or a leave, and the same node again after a while, as a new process or with the memory of its main side;
 * its machine's clock may have been set meanwhile, so that the new life begins before the old one.
 */
const restart = fc
  .record({
    node: id,
    memory,
    isLeave: fc.boolean(),
    downMs: waits(400, 3_000, 30_000),
    // Odd, so that a life does not begin at the very millisecond of an earlier one.
    jumpMs: fc.constantFrom(0, 0, -3_600_017, -1_003, 60_011),
    // What nobody may ever hear of, or only some.
    before: fc.array(fc.dictionary(service, text, { maxKeys: 2, noNullPrototype: true }), {
      maxLength: 3,
    }),
    without: fc.uniqueArray(service, { maxLength: 2 }),
    after: fc.option(fc.dictionary(service, text, { maxKeys: 2, noNullPrototype: true })),
  })
  .map(
    ({
      node,
      memory: remembered,
      isLeave,
      before,
      without,
      downMs,
      jumpMs,
      after,
    }): Operation[] => [
      ...before.flatMap((services): Operation[] => [
        { kind: 'register', node, services },
        { kind: 'run', forMs: 3 },
      ]),
      ...(isLeave
        ? [{ kind: 'leave', node } as const, { kind: 'run', forMs: leaveMs } as const]
        : [{ kind: 'crash', nodes: [node] } as const]),
      ...(jumpMs === 0 ? [] : [{ kind: 'clock', node, jumpMs } as const]),
      ...(downMs === 0 ? [] : [{ kind: 'run', forMs: downMs } as const]),
      { kind: 'restart', node, memory: remembered, without, via: ids },
      ...(after === null ? [] : [{ kind: 'register', node, services: after } as const]),
    ],
  );

const mishaps: fc.Arbitrary<Operation>[] = [
  fc.record({
    kind: fc.constant('set-tags' as const),
    node: id,
    tags: fc.dictionary(fc.constantFrom('role', 'rg'), fc.constantFrom('a', 'b'), {
      noNullPrototype: true,
    }),
  }),
  fc.record({ kind: fc.constant('leave' as const), node: id, stay: fc.boolean() }),
  fc.record({
    kind: fc.constant('force-leave' as const),
    node: id,
    name: id,
    prune: fc.boolean(),
  }),
  fc.record({
    kind: fc.constant('pause' as const),
    node: id,
    forMs: waits(3_000, 40_000),
  }),
  fc.record({
    kind: fc.constant('cut' as const),
    from: some,
    to: some,
    protocol,
    isOneWay: fc.boolean(),
  }),
  fc.constant({ kind: 'heal' } as const),
  fc
    .record({ lossRate: rate, duplicateRate: rate, reorderRate: rate })
    .map((conditions) => ({ kind: 'network', conditions: { ...conditions, reorderMs: 700 } })),
];

const one = (operation: fc.Arbitrary<Operation>) => operation.map((each) => [each]);
const changes = [run, run, register, register, deregister].map(one);
const bounds = { maxLength: 40, size: 'max' } as const;

/** Anything at all; half of it are changes of services and time for them to travel. */
export const anything = scenarios(
  [...changes, restart, one(down), one(up), ...mishaps.map(one)],
  bounds,
);

/** Only restarts of all kinds, wrong clocks, and changes. */
export const restarts = scenarios([...changes, restart, one(down), one(up)], bounds);

const opening = fc.record({ kind: fc.constant('open-registry' as const), node: id });

/** Registries are opened in the midst of it; until then a node takes no part. */
export const openings = scenarios(
  [...changes, one(opening), one(opening), restart, ...mishaps.map(one)],
  bounds,
);

/** As in any cluster, but for clocks: set back under a process they would let it stand still. */
function canHappenHere(simulation: Simulation, operation: Operation): boolean {
  if (operation.kind === 'clock' && simulation.node(operation.node).isUp) return false;
  return canHappen(simulation, operation);
}

export function playWithServices(cluster: Cluster, scenario: Scenario): void {
  playScenario(cluster, scenario, canHappenHere);
}

/** Five nodes that have found each other, some with services. */
export function newCluster(seed: number, options: SimulationOptions = {}): Cluster {
  const simulation = createSimulation({ registry: true, ...options, seed, nodes: ids.length });
  simulation.runUntilConverged();
  if (options.registry !== false) {
    for (const node of ['n1', 'n3']) simulation.register(node, { a: '0', b: '0', c: '0' });
  }
  return { simulation, run: new ScenarioRun(simulation), lonely: new Set() };
}

/** Peace: every fault ends, who was forgotten joins again, and every live node knows what all others offer. */
export function settle({ simulation }: Cluster): void {
  const { faults } = simulation;
  faults.clearLinks();
  faults.network({ lossRate: 0, duplicateRate: 0, reorderRate: 0 });
  // Longer than any pause.
  simulation.run(45_000);
  const live = simulation.liveNodes
    .map((node) => node.id)
    .filter((each) => isAlive(simulation, each));
  for (const each of live) {
    const rest = live.filter((other) => other !== each);
    if (rest.length > 0) simulation.join(each, rest);
  }
  // A failed member is reached for every 30 s, and that only with some probability.
  simulation.runUntilConverged({ withinMs: 60 * 60_000, everyMs: 1_000 });
  simulation.runUntilCataloguesConverged({ withinMs: 60_000, everyMs: 500 });
  simulation.checkAll();
}
