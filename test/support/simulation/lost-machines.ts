/** Simulated machines that fall silent together, with no leave, no closed connection and no refusal. */

import { seededRandom, shuffle } from '../../../src/utils/random.ts';
import { createSimulation } from '../../../src/testing/index.ts';

export interface Loss {
  readonly seed: number;
  readonly nodes: number;
  readonly lost: number;
  readonly profile?: 'lan' | 'wan' | 'local';
  /** The share of the packets that the network drops from then on. */
  readonly lossRate?: number;
}

/** Returns the time until every survivor has failed all lost members. Throws if a survivor fails too. */
export function msUntilFailed({ seed, nodes, lost, profile = 'lan', lossRate = 0 }: Loss): number {
  const sim = createSimulation({ seed, profile, checks: 'none', trace: 'off', eventsKept: 0 });
  const random = seededRandom(seed);
  sim.startSettled(nodes);
  sim.run(3_000 + 1_000 * random());
  const ids = shuffle([...sim.nodes.keys()], random).slice(0, lost);
  for (const id of ids) sim.crash(id, { host: true });
  sim.faults.network({ lossRate });
  const { liveNodes } = sim;
  const isKnown = (): boolean =>
    liveNodes.every((node) => ids.every((id) => node.statusOf(id) === 'failed'));
  const tookMs = sim.runUntil(isKnown, { withinMs: 600_000, everyMs: 100 });
  if (liveNodes.some((node) => node.eventCount('member-failed') > lost))
    throw new Error('a survivor was reported as failed');
  return tookMs;
}
