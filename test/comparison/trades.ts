/** Where the current build is worse than a release on purpose. */

import type { Regression } from './compare.ts';

interface Trade {
  /** The version of the release. With the next one, the trade would only hide regressions. */
  readonly beside: string;
  readonly reason: string;
  readonly covers: (regression: Regression) => boolean;
}

/** No trade excuses a broken promise. */
export const trades: readonly Trade[] = [
  {
    beside: '0.17.0',
    reason:
      'A deploy waits until a server has its partitions, and hands over one of two copies. Where 0.17.0 did not, it was quicker and moved less.',
    covers: ({ program, releaseBreaksPromise }) =>
      program.kind === 'deploy' && releaseBreaksPromise,
  },
];
