/** Members that hardly get any CPU time survive the rumours about them. */

import { expect, it } from 'vitest';

import { Engine } from '../../../src/core/engine.ts';
import type { Input } from '../../../src/core/input.ts';
import { createSimulation } from '../../../src/testing/index.ts';

const inputMs = 3;

/** The simulator has no CPU. So this engine reads one packet or connection at a time, and lets the others queue. */
class SlowEngine extends Engine {
  readonly #queue: Input[] = [];
  #freeAt = 0;

  override get deadline(): number {
    return this.#queue.length > 0 ? this.#freeAt : Math.max(this.#freeAt, super.deadline);
  }

  override step(input: Input, now: number) {
    if (input.kind !== 'timer') this.#queue.push(input);
    if (now < this.#freeAt) return [];
    const next = this.#queue.shift();
    this.#freeAt = now + (next === undefined ? inputMs / 96 : inputMs);
    return super.step(next ?? input, now);
  }
}

it.each([1, 2, 3, 4])(
  'two of 30 members that run for 250 ms after each pause of 3 s do not fail (seed %i)',
  { tags: 'long' },
  (seed) => {
    const starved = ['n7', 'n20'];
    const sim = createSimulation({
      seed,
      checks: 'none',
      trace: 'off',
      bytes: false,
      createEngine: (options, ...rest) =>
        new (starved.includes(options.name) ? SlowEngine : Engine)(options, ...rest),
    });
    sim.startSettled(30);
    sim.run(5_000);
    for (let pause = 0; pause < 12; pause += 1) {
      for (const id of starved) sim.faults.pause(id, 3_000);
      sim.run(3_250);
    }
    expect(sim.liveNodes.filter((node) => node.eventCount('member-failed') > 0)).toEqual([]);
    // The pauses did cause rumours.
    const [first] = sim.liveNodes;
    for (const id of starved) expect(first?.members.get(id)?.incarnation).toBeGreaterThan(3);
  },
);
