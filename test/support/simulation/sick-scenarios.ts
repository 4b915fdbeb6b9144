/** Scenarios in which fewer than a third of the machines have bad links or pause, and the others have no fault at all. */

import * as fc from 'fast-check';
import { seededRandom, shuffle } from '../../../src/utils/random.ts';
import type { Random } from '../../../src/utils/random.ts';
import { createSimulation } from '../../../src/testing/index.ts';
import type { Simulation, SimulationOptions } from '../../../src/testing/index.ts';

const share = fc.constantFrom(1, 1, 0.9, 0.7, 0.5, 0.2);
const percent = fc.integer({ min: 10, max: 95 });

const link = {
  /** The share of the healthy machines whose links to the victims are bad. */
  peers: share,
  direction: fc.constantFrom('both', 'both', 'in', 'out'),
  protocol: fc.constantFrom('all', 'all', 'udp', 'tcp'),
  /** Whether the links between the sick machines are bad too. */
  isAlone: fc.boolean(),
};

/** Each fault hits the share `victims` of the sick machines. */
const fault = fc.oneof(
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('cut'), victims: share, ...link }) },
  fc.record({ kind: fc.constant('loss'), victims: share, percent, ...link }),
  fc.record({ kind: fc.constant('delay'), victims: share, maxMs: fc.nat(8_000), ...link }),
  fc.record({ kind: fc.constant('pause'), victims: share, percent }),
);

/** The faults of a phase last for `downMs`, and are then gone for `upMs`. With several `times`, the links flap. */
const phase = fc.record({
  faults: fc.array(fault, { minLength: 1, maxLength: 3 }),
  downMs: fc.integer({ min: 2, max: 45 }).map((seconds) => seconds * 1_000),
  upMs: fc.constantFrom(0, 300, 2_000, 10_000),
  times: fc.constantFrom(1, 1, 2, 4),
});

type ValueOf<T> = T extends fc.Arbitrary<infer Value> ? Value : never;
type Fault = ValueOf<typeof fault>;

export interface SickScenario {
  readonly seed: number;
  readonly nodes: number;
  readonly sick: number;
  readonly phases: readonly ValueOf<typeof phase>[];
}

export function sickScenarios(nodes: { min: number; max: number }): fc.Arbitrary<SickScenario> {
  return fc
    .record({
      seed: fc.nat(),
      nodes: fc.integer(nodes),
      sick: share,
      phases: fc.array(phase, { minLength: 1, maxLength: 3 }),
    })
    .map((scenario) => ({
      ...scenario,
      sick: Math.ceil(scenario.sick * (Math.ceil(scenario.nodes / 3) - 1)),
    }));
}

export interface Outcome {
  /** Each time that a healthy member reported a healthy member as failed. */
  readonly falseFailures: readonly string[];
  /** How often a healthy member reported a sick member as failed. */
  readonly sickFailures: number;
}

/** Runs a scenario, repairs the faults, and throws unless all members converge. */
export function playSickScenario(scenario: SickScenario, options: SimulationOptions = {}): Outcome {
  const { seed, nodes, phases } = scenario;
  const simulation = createSimulation({ seed, checks: 'sampled', trace: 'off', ...options });
  simulation.startSettled(nodes);
  const random = seededRandom(seed);
  const ids = shuffle([...simulation.nodes.keys()], random);
  const machines = { sick: ids.slice(0, scenario.sick), healthy: ids.slice(scenario.sick), random };
  const outcome = { falseFailures: [] as string[], sickFailures: 0 };
  for (const id of machines.healthy) {
    simulation.node(id).onEvent(({ kind, name, time }) => {
      if (kind !== 'member-failed') return;
      if (machines.sick.includes(name)) outcome.sickFailures += 1;
      else outcome.falseFailures.push(`${id} reports ${name} at ${time} ms`);
    });
  }
  simulation.run(2_000);
  for (const { faults, downMs, upMs, times } of phases) {
    const injections = faults.map((each) => injectionOf(each, machines, downMs));
    for (let time = 0; time < times; time += 1) {
      for (const inject of injections) inject(simulation);
      simulation.run(downMs);
      simulation.faults.clearLinks();
      simulation.run(upMs);
    }
  }
  simulation.runUntilConverged({ withinMs: 180_000, everyMs: 1_000 });
  // Packets that were delayed, and suspicions that nobody confirms, can still do harm after the views agree.
  simulation.run(30_000);
  simulation.runUntilConverged({ everyMs: 1_000 });
  return outcome;
}

interface Machines {
  readonly sick: readonly string[];
  readonly healthy: readonly string[];
  readonly random: Random;
}

function injectionOf(
  each: Fault,
  { sick, healthy, random }: Machines,
  downMs: number,
): (simulation: Simulation) => void {
  const some = (ids: readonly string[], part: number): string[] =>
    shuffle([...ids], random).slice(0, Math.max(1, Math.floor(ids.length * part)));
  const victims = some(sick, each.victims);
  if (each.kind === 'pause') {
    return ({ faults }) => {
      for (const id of victims) faults.pause(id, (downMs * each.percent) / 100);
    };
  }
  const peers = [...some(healthy, each.peers), ...(each.isAlone ? sick : [])];
  const conditions =
    each.kind === 'cut'
      ? { isBlocked: true }
      : each.kind === 'loss'
        ? { lossRate: each.percent / 100 }
        : { delay: { kind: 'uniform', minMs: 0, maxMs: each.maxMs } as const };
  return ({ faults }) => {
    if (each.direction !== 'in') faults.link(victims, peers, conditions, each.protocol);
    if (each.direction !== 'out') faults.link(peers, victims, conditions, each.protocol);
  };
}
