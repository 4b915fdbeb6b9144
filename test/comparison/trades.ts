/** Where the current build is worse than a release on purpose. */

import type { Regression } from './compare.ts';

interface Trade {
  readonly reason: string;
  readonly covers: (regression: Regression) => boolean;
}

export const trades: readonly Trade[] = [
  {
    reason:
      'Calls leave a zone whose instances fail or are late. 0.5.0 let them fail or wait there.',
    covers: ({ name, beside, program }) =>
      name === 'calls that leave the zone, %' &&
      beside === '0.5.0' &&
      ['answers-503', 'begins-late', 'hangs'].includes(program.fault),
  },
  {
    reason:
      'The others take the turns of an instance that is late, or far away. The calls are quicker for it.',
    covers: ({ name, caller, program }) =>
      name === 'share of the busiest instance, %' &&
      (program.fault === 'begins-late' ||
        (caller?.strategy === 'default' && program.otherZoneMs >= 80)),
  },
];
