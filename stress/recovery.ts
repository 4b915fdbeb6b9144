/** The property of test/property/recovery, with many more stories. */

import * as fc from 'fast-check';

import { errorMessage } from '../src/utils/error-message.ts';
import { scenarios } from '../test/property/recovery/scenarios.ts';
import { playScenario } from '../test/property/recovery/play.ts';
import { stressScenario } from './support/scenario.ts';

export default stressScenario({
  about: 'simulated clusters become whole again after drawn faults',
  options: { stories: 1_000, seed: 1 },
  async run({ stories: numRuns, seed }) {
    const times = new Map<string, number[]>();
    const failures: string[] = [];
    for (const story of await fc.sample(fc.noBias(scenarios), { seed, numRuns })) {
      try {
        const { tookMs, hasSeed } = await playScenario(story);
        const group = `${story.profile}, ${hasSeed ? 'with' : 'without'} a running seed`;
        times.set(group, [...(times.get(group) ?? []), tookMs]);
      } catch (error) {
        failures.push(`${errorMessage(error).split('\n')[0]}: ${JSON.stringify(story)}`);
      }
    }
    const rows = [...times].map(([group, all]) => {
      const sorted = all.toSorted((a, b) => a - b);
      const at = (share: number): number =>
        Math.round((sorted[Math.ceil(share * all.length) - 1] ?? 0) / 1_000);
      return `${group}: ${all.length} stories, whole after ${at(0.9)} s (p90), ${at(0.99)} s (p99), ${at(1)} s (longest)`;
    });
    return {
      ok: failures.length === 0,
      ran: [...times.values()].flat().length + failures.length,
      lines: [...rows.toSorted(), ...failures],
    };
  },
});
