/** Two or more survivors fail any number of lost machines about as fast as a single one. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { cases } from '../../support/runner/cases.ts';
import { msUntilFailed } from '../../support/simulation/lost-machines.ts';
import type { Loss } from '../../support/simulation/lost-machines.ts';
import { size } from '../../support/runner/night.ts';

/** SWIM probes in random order, so even the time for one machine varies by seconds. It is also the cheapest to repeat. */
function meanMs(loss: Loss): number {
  const runs = Math.ceil((loss.lost === 1 ? 600 : 200) / loss.nodes);
  const times = Array.from({ length: runs }, (_, at) =>
    msUntilFailed({ ...loss, seed: loss.seed + at }),
  );
  return times.reduce((sum, ms) => sum + ms) / runs;
}

it.each(['lan', 'wan', 'local'] as const)(
  'among up to 100 members, many lost machines fail within 1.5 times the mean time for one (%s)',
  async (profile) => {
    const losses = fc.record({
      seed: fc.noShrink(fc.nat(2 ** 30)),
      nodes: fc.oneof(fc.integer({ min: 4, max: 20 }), fc.integer({ min: 21, max: 100 })),
      percent: fc.oneof(fc.integer({ min: 0, max: 100 }), fc.integer({ min: 80, max: 100 })),
    });
    const property = fc.property(losses, ({ seed, nodes, percent }) => {
      const lost = 2 + Math.round((percent * (nodes - 4)) / 100);
      const oneMs = meanMs({ seed, nodes, profile, lost: 1 });
      expect(meanMs({ seed, nodes, profile, lost })).toBeLessThanOrEqual(1.5 * oneMs);
    });
    // With two of four, only one of a probe's two relays is silent.
    const examples: [{ seed: number; nodes: number; percent: number }][] = [
      [{ seed: 1, nodes: 4, percent: 0 }],
    ];
    await fc.assert(property, {
      numRuns: 1 + cases(size({ ci: 2, night: 10 })),
      plugins: [fc.unbiased()],
      examples,
    });
  },
);
