/** A simulated cluster whose gossip has died down, and events in it. */

import { createSimulation } from '../../../src/testing/index.ts';
import type { Simulation } from '../../../src/testing/index.ts';

const quietMs = 60_000;

export function settled(seed: number, nodes: number, gossipAtOnce: boolean): Simulation {
  const sim = createSimulation({
    seed,
    nodes,
    limits: { gossipAtOnce },
    checks: 'sampled',
    trace: 'off',
  });
  sim.runUntilConverged();
  sim.run(quietMs);
  return sim;
}

export function emit(sim: Simulation, index: number, name: string) {
  const payload = new Uint8Array(64);
  const node = sim.liveNodes[index]?.id ?? '';
  return sim.command(node, { kind: 'user-event', name, payload, coalesce: false });
}
