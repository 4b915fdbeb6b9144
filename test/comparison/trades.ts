/** Where the current build is worse than a release on purpose. */

import type { Regression } from './compare.ts';

interface Trade {
  readonly reason: string;
  readonly covers: (regression: Regression) => boolean;
}

export const trades: readonly Trade[] = [
  {
    reason:
      'The others take the turns of an instance that is late, or far away. The calls are quicker for it.',
    covers: ({ name, caller, program }) =>
      name === 'share of the busiest instance, %' &&
      (program.fault === 'begins-late' ||
        (caller?.strategy === 'default' && program.otherZoneMs >= 80)),
  },
  {
    reason:
      'One near instance among distant ones takes over no turns, because a broken one would look the same.',
    covers: ({ name, caller, program, value, earlier }) =>
      name === 'mean time to the first byte, ms' &&
      caller?.strategy === 'default' &&
      program.instances === 4 &&
      value < earlier + program.otherZoneMs,
  },
];
