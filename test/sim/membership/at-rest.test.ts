/** An idle node wakes up rarely, because wake-ups are most of its cost. */

import { expect, it } from 'vitest';

import { Engine } from '../../../src/core/engine.ts';
import type { Input } from '../../../src/core/input.ts';
import { createSimulation } from '../../../src/testing/index.ts';

it.each([
  { registry: false, tasksPerSecond: 1 },
  { registry: true, tasksPerSecond: 2 },
])(
  'timers wake a node only for its probes and digests (registry: $registry)',
  ({ registry, tasksPerSecond }) => {
    let wakes = 0;
    class CountingEngine extends Engine {
      override step(input: Input, now: number) {
        if (input.kind === 'timer') wakes += 1;
        return super.step(input, now);
      }
    }
    const sim = createSimulation({
      nodes: 5,
      registry,
      createEngine: (...args) => new CountingEngine(...args),
    });
    sim.run(10_000);
    wakes = 0;
    sim.run(60_000);
    // Push/pulls and the reaper add a few.
    expect(Math.round(wakes / 5 / 60)).toBe(tasksPerSecond);
  },
);
