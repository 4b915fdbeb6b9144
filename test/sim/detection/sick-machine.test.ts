/** A machine with bad links: what the healthy members report, and what the machine finds out about itself. */
// @module-tag long

import { describe, expect, it } from 'vitest';
import { Engine } from '../../../src/core/engine.ts';
import { createSimulation } from '../../../src/testing/index.ts';
import type { Simulation, SimulationOptions } from '../../../src/testing/index.ts';

interface Fixture {
  readonly simulation: Simulation;
  readonly sick: readonly string[];
  readonly healthy: readonly string[];
  /** How often the healthy members have reported one of `names` as failed, by the member that reported most. */
  readonly failuresOf: (names: readonly string[]) => number;
  /** The statuses that the healthy members give to `name`. */
  readonly statusesOf: (name: string) => readonly (string | undefined)[];
}

function openFixture(nodes: number, sickCount: number, options: SimulationOptions): Fixture {
  const simulation = createSimulation({ checks: 'sampled', trace: 'off', ...options });
  simulation.startSettled(nodes);
  simulation.run(3_000);
  const ids = [...simulation.nodes.keys()];
  const [sick, healthy] = [ids.slice(0, sickCount), ids.slice(sickCount)];
  const failuresAt = (id: string, names: readonly string[]): number =>
    simulation
      .node(id)
      .events.filter(({ kind, name }) => kind === 'member-failed' && names.includes(name)).length;
  return {
    simulation,
    sick,
    healthy,
    failuresOf: (names) => Math.max(...healthy.map((id) => failuresAt(id, names))),
    statusesOf: (name) => healthy.map((id) => simulation.node(id).statusOf(name)),
  };
}

function repair({ simulation }: Fixture): void {
  simulation.faults.clearLinks();
  simulation.run(45_000);
  simulation.assertConverged();
}

/** Cuts the sick machines off for `downMs`, and then connects them again. */
function cut({ simulation, sick, healthy }: Fixture, downMs: number, isOneWay = false): void {
  simulation.faults.partition(sick, healthy, { isOneWay });
  simulation.run(downMs);
  simulation.faults.heal();
}

function untilAlive({ simulation, statusesOf }: Fixture, name: string): number {
  return simulation.runUntil(() => statusesOf(name).every((status) => status === 'alive'));
}

describe('a machine that reaches only one other', () => {
  function halfConnected(seed: number): Fixture {
    const staged = openFixture(12, 1, { seed });
    staged.simulation.faults.partition(staged.sick, staged.healthy.slice(1));
    return staged;
  }

  it.each([1, 2, 3])('stays a member, and gets nobody failed (seed %i)', (seed) => {
    const staged = halfConnected(seed);
    staged.simulation.run(180_000);
    staged.simulation.faults.heal();
    expect(untilAlive(staged, 'n1')).toBeLessThan(3_000);
    repair(staged);
    expect(staged.failuresOf(staged.healthy)).toBe(0);
    expect(staged.failuresOf(staged.sick)).toBe(0);
  });

  it('knows that it is cut off, and is the only one to think so', () => {
    const staged = halfConnected(4);
    const { simulation } = staged;
    const cutOff = (): string[] =>
      simulation.liveNodes.filter((node) => node.stats().isCutOff).map(({ id }) => id);
    simulation.run(75_000);
    expect(cutOff()).toEqual(['n1']);
    repair(staged);
    expect(cutOff()).toEqual([]);
  });

  it.each([
    { what: 'process', host: false, withinMs: 500 },
    { what: 'machine', host: true, withinMs: 12_000 },
  ])('does not delay the news that another $what has died', ({ host, withinMs }) => {
    const { simulation, healthy } = halfConnected(5);
    simulation.run(20_000);
    simulation.crash('n7', { host });
    simulation.run(withinMs);
    const others = healthy.filter((id) => id !== 'n7');
    expect(others.filter((id) => simulation.node(id).statusOf('n7') !== 'failed')).toEqual([]);
  });
});

describe('the end of a partition', () => {
  it.each([1, 2, 3, 4, 5, 6])('gets no member of the larger side failed (seed %i)', (seed) => {
    const staged = openFixture(10, 3, { seed });
    cut(staged, seed % 2 === 1 ? 8_000 : 20_000);
    repair(staged);
    expect(staged.failuresOf(staged.healthy)).toBe(0);
  });

  it.each([1, 2, 3])(
    'would spare members that believe every dead message too (seed %i)',
    (seed) => {
      /** The members that a Serf agent in the place of a healthy member would have reported as failed. */
      const believed = new Set<string>();
      const staged = openFixture(10, 3, {
        seed,
        createEngine: (options, dependencies, now) => {
          const engine = new Engine(options, dependencies, now);
          if (['n1', 'n2', 'n3'].includes(options.name)) return engine;
          const step = engine.step.bind(engine);
          engine.step = (input, at) => {
            for (const message of input.kind === 'packet' ? input.messages : []) {
              if (message.kind !== 'dead' || message.node === options.name) continue;
              const { incarnation = Infinity } = engine.members.get(message.node) ?? {};
              if (message.incarnation >= incarnation) believed.add(message.node);
            }
            return step(input, at);
          };
          return engine;
        },
      });
      cut(staged, 20_000);
      repair(staged);
      expect([...believed].toSorted()).toEqual(staged.sick);
    },
  );
});

describe('a machine whose link flaps', () => {
  it.each([
    { how: 'both ways', isOneWay: false },
    { how: 'outwards', isOneWay: true },
  ])('$how fails at most three times, and gets nobody else failed', ({ isOneWay }) => {
    const staged = openFixture(12, 1, { seed: 1 });
    for (let time = 0; time < 12; time += 1) {
      cut(staged, 10_000, isOneWay);
      staged.simulation.run(2_000);
    }
    repair(staged);
    expect(staged.failuresOf(staged.healthy)).toBe(0);
    expect(staged.failuresOf(staged.sick)).toBeLessThanOrEqual(3);
  });

  it('returns at once the first time, later each further time, and at once after a calm period', () => {
    const staged = openFixture(8, 1, { seed: 2 });
    const delays = [0, 0, 0, 0, 0, 310_000].map((calmMs) => {
      staged.simulation.run(calmMs);
      cut(staged, 15_000);
      const delayMs = untilAlive(staged, 'n1');
      staged.simulation.run(3_000);
      return 5_000 * Math.floor(delayMs / 5_000);
    });
    expect(delays).toEqual([0, 5_000, 15_000, 30_000, 30_000, 0]);
  });

  it('is welcome at once when its process is restarted', () => {
    const staged = openFixture(8, 1, { seed: 3 });
    for (let time = 0; time < 3; time += 1) {
      cut(staged, 15_000);
      staged.simulation.run(time < 2 ? 10_000 : 3_000);
    }
    expect(new Set(staged.statusesOf('n1'))).toEqual(new Set(['failed']));
    staged.simulation.crash('n1');
    staged.simulation.restart('n1', { via: ['n2'] });
    expect(untilAlive(staged, 'n1')).toBeLessThan(500);
  });
});

describe('a forced leave', () => {
  it('ends as left if the process ends a moment after it', () => {
    const { simulation, statusesOf } = openFixture(6, 1, { seed: 1 });
    simulation.forceLeave('n2', 'n1');
    simulation.run(300);
    simulation.crash('n1');
    simulation.run(2_000);
    expect(new Set(statusesOf('n1'))).toEqual(new Set(['left']));
  });

  it('is refuted within a second if the process keeps running', () => {
    const { simulation, statusesOf } = openFixture(6, 1, { seed: 1 });
    simulation.forceLeave('n2', 'n1');
    simulation.run(1_000);
    expect(new Set(statusesOf('n1'))).toEqual(new Set(['alive']));
  });
});
