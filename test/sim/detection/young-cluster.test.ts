/** In a cluster that is only seconds old, all members quickly learn of a death, and of a return. */
// @module-tag long

import { describe, expect, it } from 'vitest';
import { Engine } from '../../../src/core/engine.ts';
import type { Input } from '../../../src/core/input.ts';
import { createSimulation } from '../../../src/testing/index.ts';
import type { Simulation, SimulationOptions } from '../../../src/testing/index.ts';

const seeds = Array.from({ length: 10 }, (_, index) => index + 1);
const profiles = ['lan', 'local'] as const;

const soon = { withinMs: 1_000, everyMs: 50 };

describe('the death of a process', () => {
  it.each(
    profiles.flatMap((profile) => [
      { profile, nodes: 5, ageMs: 500 },
      { profile, nodes: 30, ageMs: 500 },
      { profile, nodes: 30, ageMs: 1_500 },
    ]),
  )(
    'is soon known to $nodes nodes that met $ageMs ms ago ($profile)',
    ({ profile, nodes, ageMs }) => {
      for (const seed of seeds) {
        const simulation = met({ profile, nodes, seed }, ageMs);
        simulation.crash('n3');
        simulation.runUntilConverged(soon);
      }
    },
  );

  it.each([50, 300])('is detected while a new member joins every %i ms', (everyMs) => {
    for (const seed of seeds) {
      const simulation = createSimulation({ nodes: 1, seed, checks: 'sampled' });
      simulation.startMany(4_000 / everyMs, { everyMs });
      simulation.run(2_000);
      const latest = simulation.liveNodes.at(-1 - Math.ceil(1_000 / everyMs))?.id ?? '';
      simulation.crash(latest);
      const believe = (): boolean =>
        simulation.liveNodes.some((node) => node.statusOf(latest) === 'alive');
      simulation.runUntil(() => !believe(), { ...soon, what: `the death of ${latest}` });
    }
  });
});

describe('a process that is started again under its name and address', () => {
  it.each(profiles.flatMap((profile) => [5, 10].map((nodes) => ({ profile, nodes }))))(
    'is alive again for all $nodes nodes, which had listed it as failed ($profile)',
    ({ profile, nodes }) => {
      for (const seed of seeds) {
        const simulation = met({ profile, nodes, seed }, 1_500);
        simulation.crash('n3');
        simulation.runUntilConverged({ withinMs: 20_000 });
        simulation.run(300);
        simulation.restart('n3', { via: ['n1'] });
        simulation.runUntilConverged(soon);
      }
    },
  );

  it('is alive for all though it joined by one that had not heard of the death', () => {
    // As long as two witnesses take, and the news a few hops.
    for (const afterMs of [152, 153, 154, 155]) {
      for (const seed of seeds) {
        const simulation = met({ profile: 'local', nodes: 30, seed }, 1_500);
        simulation.crash('n3');
        simulation.run(afterMs);
        simulation.restart('n3', { via: ['n1'] });
        // Views may agree for a moment, before the verdict is out.
        simulation.run(500);
        simulation.runUntilConverged({ ...soon, withinMs: 500 });
      }
    }
  });
});

it('each node of a starting cluster dials at most four tethers on average, and ends with four', () => {
  const nodes = 200;
  let dials = 0;
  class CountingEngine extends Engine {
    override step(input: Input, now: number) {
      const outputs = super.step(input, now);
      dials += outputs.filter(
        (output) => output.kind === 'exchange' && output.tether !== undefined,
      ).length;
      return outputs;
    }
  }
  const simulation = createSimulation({
    nodes,
    seed: 1,
    checks: 'sampled',
    createEngine: (...args) => new CountingEngine(...args),
  });
  simulation.run(10_000);
  expect(dials).toBeLessThanOrEqual(4 * nodes);
  const held = simulation.liveNodes.map((node) => node.stats().tethers);
  expect(new Set(held)).toEqual(new Set([4]));
});

/** Nodes that have all known each other for so long. */
function met(options: SimulationOptions, forMs: number): Simulation {
  const simulation = createSimulation({ checks: 'sampled', ...options });
  simulation.runUntilConverged({ everyMs: 10 });
  simulation.run(forMs);
  return simulation;
}
