/** Runs a scenario on a new simulation, and reports the results. */

import { stateOf } from '../invariants/catalogue-history.ts';
import { simulatedEventKinds } from '../nodes/member-event.ts';
import { formatExpectation, formatScenario } from './operation.ts';
import type { Expectation, Operation, Scenario } from './operation.ts';
import type { NodeView } from '../nodes/node-view.ts';
import { createSimulation } from '../simulation.ts';
import type { Simulation } from '../simulation.ts';
import type { SimulationOptions } from '../simulation-options.ts';

/** The results of a scenario run. All times are virtual, because the simulator never reads a real clock. */
export interface ScenarioReport {
  readonly seed: number;
  /** With `trace: 'off'`, reading it throws `ERR_STATE`. */
  readonly traceHash: string;
  /** The virtual time at the end of the run, in ms. */
  readonly time: number;
  /** The number of packets, streams and timers handled. */
  readonly steps: number;
  /** How long each `expect` operation waited for its condition, in virtual ms. Entries follow the scenario's order. */
  readonly waitsMs: readonly number[];
  readonly simulation: Simulation;
}

/**
 * Runs a scenario. The same scenario, options and seed give the same trace hash. Throws a {@link SimulationError} if an
 * expectation is not met or an invariant is violated. The error contains the seed, the script and the last events.
 */
export function runScenario(scenario: Scenario, options: SimulationOptions = {}): ScenarioReport {
  const simulation = createSimulation(options);
  simulation.script = formatScenario(scenario);
  const run = new ScenarioRun(simulation);
  for (const operation of scenario.operations) run.apply(operation);
  simulation.checkAll();
  // The caller may let the simulation go on.
  const hash = options.trace === 'off' ? undefined : simulation.traceHash();
  return {
    seed: simulation.seed,
    get traceHash() {
      return hash ?? simulation.traceHash();
    },
    time: simulation.now,
    steps: simulation.steps,
    waitsMs: run.waitsMs,
    simulation,
  };
}

/** Applies the operations of a scenario to an existing simulation, one at a time. */
export class ScenarioRun {
  readonly #simulation: Simulation;
  readonly #waitsMs: number[] = [];
  /** The event counts of each node, by kind, at the time of the last `mark` operation. */
  #marked: ReadonlyMap<string, number> = new Map();

  constructor(simulation: Simulation) {
    this.#simulation = simulation;
  }

  get waitsMs(): readonly number[] {
    return this.#waitsMs;
  }

  apply(operation: Operation): void {
    const simulation = this.#simulation;
    const { faults } = simulation;
    switch (operation.kind) {
      case 'start-many':
        return simulation.startMany(operation.count, optionsOf(operation, 'count'));
      case 'start':
        simulation.start(optionsOf(operation));
        return undefined;
      case 'join':
        simulation.join(operation.node, operation.via);
        return undefined;
      case 'leave':
        simulation.leave(operation.node, optionsOf(operation, 'node'));
        return undefined;
      case 'force-leave':
        simulation.forceLeave(operation.node, operation.name, optionsOf(operation, 'node', 'name'));
        return undefined;
      case 'set-tags':
        simulation.setTags(operation.node, operation.tags);
        return undefined;
      case 'open-registry':
        simulation.openRegistry(operation.node);
        return undefined;
      case 'register':
        simulation.register(operation.node, operation.services);
        return undefined;
      case 'deregister':
        simulation.deregister(operation.node, operation.ids);
        return undefined;
      case 'crash':
        for (const node of operation.nodes) simulation.crash(node, optionsOf(operation, 'nodes'));
        return undefined;
      case 'restart':
        return simulation.restart(operation.node, optionsOf(operation, 'node'));
      case 'pause':
        return faults.pause(operation.node, operation.forMs);
      case 'cut':
        return faults.partition(operation.from, operation.to, optionsOf(operation, 'from', 'to'));
      case 'isolate':
        return faults.isolate(operation.nodes, optionsOf(operation, 'nodes'));
      case 'heal':
        return faults.heal();
      case 'network':
        return faults.network(operation.conditions);
      case 'clock':
        return faults.jumpClock(operation.node, operation.jumpMs);
      case 'clock-rate':
        return faults.setClockRate(operation.node, operation.rate);
      case 'run':
        return simulation.run(operation.forMs);
      case 'mark':
        this.#marked = countEvents(simulation.nodes.values());
        return undefined;
      case 'expect':
        return this.#expect(operation);
      default:
        return operation satisfies never;
    }
  }

  #expect(operation: Extract<Operation, { kind: 'expect' }>): void {
    const { that, withinMs = 0 } = operation;
    const simulation = this.#simulation;
    if (that.kind === 'converged') {
      const rules = { gone: that.gone ?? 'not-alive', withinMs } as const;
      this.#waitsMs.push(simulation.runUntilConverged(rules));
      return;
    }
    if (that.kind === 'catalogues') {
      this.#waitsMs.push(simulation.runUntilCataloguesConverged({ withinMs }));
      return;
    }
    const what = `expected ${formatExpectation(that)}, which`;
    this.#waitsMs.push(simulation.runUntil(() => this.#holds(that), { withinMs, what }));
  }

  #holds(expectation: Exclude<Expectation, { kind: 'converged' | 'catalogues' }>): boolean {
    switch (expectation.kind) {
      case 'status':
        return this.#observers(expectation.at).every(
          (node) => (node.statusOf(expectation.name) ?? 'unknown') === expectation.status,
        );
      case 'alive':
        return this.#observers(expectation.at).every(
          (node) => aliveCount(node) === expectation.count,
        );
      case 'no-event':
        return this.#observers(expectation.at).every((node) => {
          const before = this.#marked.get(`${node.id} ${expectation.event}`) ?? 0;
          return node.eventCount(expectation.event) === before;
        });
      case 'services': {
        const ids = expectation.ids.toSorted().join(' ');
        return this.#observers(expectation.at).every(
          (node) => serviceIds(node, expectation.owner).toSorted().join(' ') === ids,
        );
      }
      case 'down':
        return !this.#simulation.node(expectation.node).isUp;
      default:
        return expectation satisfies never;
    }
  }

  #observers(ids: readonly string[] | undefined): readonly NodeView[] {
    return ids?.map((id) => this.#simulation.node(id)) ?? this.#simulation.liveNodes;
  }
}

/** The options in an operation: all its fields but `kind` and those in `names`. */
function optionsOf<T extends Operation, Name extends keyof T = never>(
  operation: T,
  ...names: Name[]
): Omit<T, Name | 'kind'> {
  const isOption = ([name]: [string, unknown]): boolean =>
    name !== 'kind' && !names.includes(name as Name);
  return Object.fromEntries(Object.entries(operation).filter(isOption)) as Omit<T, Name | 'kind'>;
}

/** The ids of a member's services, as this node knows them. */
function serviceIds({ catalogue }: NodeView, owner: string): readonly string[] {
  return catalogue === undefined ? [] : [...stateOf(catalogue, owner).keys()];
}

function aliveCount(node: NodeView): number {
  let count = 0;
  for (const member of node.members.values()) {
    if (member.memberState !== 'none' && member.status === 'alive') count += 1;
  }
  return count;
}

function countEvents(nodes: Iterable<NodeView>): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const node of nodes) {
    for (const kind of simulatedEventKinds) counts.set(`${node.id} ${kind}`, node.eventCount(kind));
  }
  return counts;
}
