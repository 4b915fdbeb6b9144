/** What may happen to a cluster, as scenarios that fast-check draws, shrinks and prints. */

import * as fc from 'fast-check';
import { createSimulation } from '../../../src/testing/index.ts';
import { formatOperation } from '../../../src/testing/scenarios/operation.ts';
import { ScenarioRun } from '../../../src/testing/scenarios/scenario.ts';
import type { Operation, Simulation, SimulationOptions } from '../../../src/testing/index.ts';
import { waits } from '../../support/runner/waits.ts';

export interface Cluster {
  readonly simulation: Simulation;
  readonly run: ScenarioRun;
  /** Nodes whose last join may have come to nothing; their user would try again. */
  readonly lonely: Set<string>;
}

/** What happens to one cluster, step after step; the operations of a step belong together. */
export interface Scenario {
  /** That of the simulation. */
  readonly seed: number;
  readonly steps: readonly (readonly Operation[])[];
}

/** Scenarios of such steps. Plain data, so that seed and path draw the same one again. */
export function scenarios(
  steps: readonly fc.Arbitrary<readonly Operation[]>[],
  constraints: fc.ArrayConstraints,
): fc.Arbitrary<Scenario> {
  const seed = fc.nat(0xffff);
  return fc.record({ seed, steps: fc.array(fc.oneof(...steps), constraints) }).map((drawn) => {
    const lines = drawn.steps.flat().map((operation) => `  ${formatOperation(operation)}`);
    const text = [`in a simulation of seed ${drawn.seed}:`, ...lines].join('\n');
    return { ...drawn, [fc.toStringMethod]: () => text };
  });
}

/** Makes a scenario happen. Whatever makes no sense when its turn comes is left out: nobody crashes twice. */
export function playScenario(cluster: Cluster, { steps }: Scenario, makesSense = canHappen): void {
  const { simulation, run, lonely } = cluster;
  for (const [first, ...rest] of steps) {
    if (first === undefined || !makesSense(simulation, first)) continue;
    for (const operation of [first, ...rest]) {
      if (!makesSense(simulation, operation)) continue;
      if (operation.kind === 'start') lonely.add(operation.id);
      if (operation.kind === 'restart') lonely.add(operation.node);
      run.apply(operation);
    }
  }
}

export function canHappen(simulation: Simulation, operation: Operation): boolean {
  const isUp = (id: string): boolean => simulation.nodes.get(id)?.isUp ?? false;
  switch (operation.kind) {
    case 'start':
      return !simulation.nodes.has(operation.id);
    case 'restart':
      return simulation.nodes.has(operation.node) && !isUp(operation.node);
    case 'crash':
      // Somebody must be left to remember the cluster.
      return operation.nodes.every(isUp) && simulation.liveNodes.length > 2;
    case 'leave':
      return isAlive(simulation, operation.node) && simulation.liveNodes.length > 2;
    case 'pause':
    case 'set-tags':
      return isAlive(simulation, operation.node);
    case 'force-leave':
      // Of a live member only where it hears of it for certain: see test/sim/membership. If it does not,
      // nobody tells it again (Serf's way), and it stays leaving in the others' views.
      return isAlive(simulation, operation.node);
    case 'open-registry':
      return isAlive(simulation, operation.node) && !hasRegistry(simulation, operation.node);
    case 'register':
    case 'deregister':
      return isAlive(simulation, operation.node) && hasRegistry(simulation, operation.node);
    case 'cut':
      return [...operation.from, ...operation.to].every((id) => simulation.nodes.has(id));
    case 'clock':
      return simulation.nodes.has(operation.node);
    case 'run':
    case 'heal':
    case 'network':
    case 'start-many':
    case 'join':
    case 'isolate':
    case 'clock-rate':
    case 'mark':
    case 'expect':
      return true;
    default:
      return operation satisfies never;
  }
}

function hasRegistry(simulation: Simulation, id: string): boolean {
  return simulation.node(id).catalogue !== undefined;
}

export function isAlive(simulation: Simulation, id: string): boolean {
  const node = simulation.nodes.get(id);
  return node !== undefined && node.isUp && !node.isPaused && node.localState === 'alive';
}

const ids = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6'];
const id = fc.constantFrom(...ids);
const some = fc.uniqueArray(id, { minLength: 1, maxLength: 3 });
const protocol = fc.constantFrom('all' as const, 'udp' as const, 'tcp' as const);
const memory = fc.constantFrom('checkpoint' as const, 'none' as const);
const rate = fc.constantFrom(0, 0.1, 0.3);

const run = waits(1_000, 5_000, 20_000, 90_000).map((forMs) => ({ kind: 'run', forMs }) as const);

/** What users do. */
const intents: fc.Arbitrary<Operation>[] = [
  fc.record({
    kind: fc.constant('set-tags' as const),
    node: id,
    tags: fc.dictionary(fc.constantFrom('role', 'zone', '__proto__'), fc.constantFrom('a', 'b')),
  }),
  fc.record({ kind: fc.constant('leave' as const), node: id, stay: fc.boolean() }),
  fc.record({ kind: fc.constant('force-leave' as const), node: id, name: id }),
  id.map((node) => ({ kind: 'restart', node, via: ['n1', 'n2', 'n3'] }) as const),
  fc.record({ kind: fc.constant('crash' as const), nodes: id.map((node) => [node]) }),
];

/** What happens to the cluster from outside. */
const mishaps: fc.Arbitrary<Operation>[] = [
  fc.record({
    kind: fc.constant('crash' as const),
    nodes: id.map((node) => [node]),
    host: fc.boolean(),
  }),
  fc.record({
    kind: fc.constant('restart' as const),
    node: id,
    memory,
    via: fc.constant(['n1', 'n2', 'n3']),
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
    .map((conditions) => ({ kind: 'network', conditions: { ...conditions, reorderMs: 300 } })),
  fc.record({
    kind: fc.constant('clock' as const),
    node: id,
    jumpMs: fc.constantFrom(-5_000, 60_000),
  }),
];

const bounds = { maxLength: 25 };
const single = (operation: fc.Arbitrary<Operation>) => operation.map((each) => [each]);

/** Anything at all. */
export const anything = scenarios([run, run, ...intents, ...mishaps].map(single), bounds);

/** Only what ends in intents, and time for them to spread or not. */
export const conflicts = scenarios([run, run, ...intents].map(single), bounds);

/** A failed member is reached for every 30 s, and that only with some probability. */
const boundMs = 10 * 60_000;

/** Peace: every fault ends, who did not get in tries again, and time passes until all is settled. */
export function settle({ simulation, lonely }: Cluster): void {
  const { faults } = simulation;
  faults.heal();
  faults.network({ lossRate: 0, duplicateRate: 0, reorderRate: 0 });
  simulation.run(60_000);
  const others = simulation.liveNodes.map((node) => node.id);
  for (const node of lonely) {
    if (isAlive(simulation, node))
      simulation.join(
        node,
        others.filter((other) => other !== node),
      );
  }
  simulation.runUntilConverged({ withinMs: boundMs, everyMs: 1_000, gone: 'agreed' });
  simulation.checkAll();
}

/** Six nodes that have found each other. */
export function newCluster(seed: number, options: SimulationOptions = {}): Cluster {
  const simulation = createSimulation({ ...options, seed, nodes: ids.length });
  simulation.runUntilConverged();
  return { simulation, run: new ScenarioRun(simulation), lonely: new Set() };
}
