/** A cluster of the simulator to which everything happens that can, one thing after the other. */

import { seededRandom } from '../../../src/utils/random.ts';
import type { Simulation } from '../../../src/testing/index.ts';

/** When a process was dead; a new one of its name ended that. */
export interface Death {
  readonly name: string;
  readonly at: number;
  readonly until: number;
}

/** Crashes, lost threads, pauses, partitions and loss, as they come. Returns who was dead when. */
export function injectFaults(
  simulation: Simulation,
  seed: number,
  forMs: number,
): readonly Death[] {
  const random = seededRandom(seed);
  const deaths: Death[] = [];
  const end = simulation.now + forMs;
  while (simulation.now < end) {
    const victims = simulation.liveNodes.filter(({ id }) => id !== 'n1');
    const victim = victims[Math.floor(random() * victims.length)];
    const lastMs = 50 + random() * 4_000;
    const fault = Math.floor(random() * 5);
    if (victim !== undefined && fault < 2) {
      const { id, name } = victim;
      simulation.crash(id, { thread: fault === 0 });
      const at = simulation.now;
      simulation.run(lastMs);
      simulation.restart(id, fault === 0 ? { memory: 'checkpoint' } : { via: ['n1'] });
      if (fault === 1) deaths.push({ name, at, until: simulation.now });
    } else if (victim !== undefined && fault === 2) simulation.faults.pause(victim.id, lastMs);
    else if (victim !== undefined && fault === 3) {
      simulation.faults.isolate([victim.id]);
      simulation.run(lastMs);
      simulation.faults.heal();
    } else simulation.faults.network({ lossRate: random() * 0.3 });
    simulation.run(1_000 + random() * 4_000);
  }
  return deaths;
}
