/** What the roll call costs in a short cut, beside SWIM alone. */

import { expect, it, vi } from 'vitest';

import { RollCall } from '../../../src/core/detection/roll-call.ts';
import { Verifications } from '../../../src/core/detection/verifications.ts';
import { Engine } from '../../../src/core/engine.ts';
import { createSimulation } from '../../../src/testing/index.ts';

/** The packets that each of 100 members sends in the 10 s from the start of a cut of 3 s. */
function packetsInCut(size: number) {
  const sent = new Map<Engine, number>();
  class CountingEngine extends Engine {
    override step(...args: Parameters<Engine['step']>) {
      const outputs = super.step(...args);
      sent.set(this, (sent.get(this) ?? 0) + outputs.filter(({ kind }) => kind === 'send').length);
      return outputs;
    }
  }
  const sim = createSimulation({
    seed: 2,
    checks: 'none',
    trace: 'off',
    bytes: false,
    createEngine: (...args) => new CountingEngine(...args),
  });
  sim.startSettled(100);
  sim.run(3_000);
  sent.clear();
  sim.faults.isolate([...sim.nodes.keys()].slice(0, size));
  sim.run(3_000);
  sim.faults.heal();
  sim.run(7_000);
  const counts = [...sent.values()];
  return { all: counts.reduce((a, b) => a + b), most: Math.max(...counts) };
}

/** The same without a roll call, and without the verification of suspects. Nobody fails in so short a cut. */
function packetsOfSwim(size: number) {
  using _rollCall = vi.spyOn(RollCall.prototype, 'start').mockReturnValue();
  using _verification = vi.spyOn(Verifications.prototype, 'suspected').mockReturnValue();
  return packetsInCut(size);
}

it.each([
  { size: 3, busiest: 11.5 },
  { size: 50, busiest: 4 },
])(
  'a short cut around $size of 100 members costs about twice SWIM’s packets, and one member up to $busiest times',
  { tags: 'long' },
  ({ size, busiest }) => {
    const [own, swim] = [packetsInCut(size), packetsOfSwim(size)];
    expect(own.all / swim.all).toBeLessThan(2.5);
    expect(own.most / swim.most).toBeLessThan(busiest);
  },
);
