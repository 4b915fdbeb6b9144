/** Where the current build is worse than a release on purpose. */

import type { Deploy } from '../support/partitions/deploys.ts';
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
      'A deploy waits until a restarted server has acquired its partitions. 0.17.0 was ready before that.',
    covers: ({ name, program, value, earlier }) =>
      name === 'time of the deploy, ms' &&
      program.kind === 'deploy' &&
      program.deploy.method !== 'new name' &&
      value <= earlier + acquiringMs(program.deploy),
  },
  {
    beside: '0.17.0',
    reason:
      'With two copies, a planned restart hands over. In 0.17.0 it moved nothing, and its requests failed.',
    covers: ({ name, program }) =>
      ['copies moved', 'longest stop, ms', 'time of the deploy, ms'].includes(name) &&
      program.kind === 'deploy' &&
      program.deploy.method === 'planRestart' &&
      program.deploy.copies === 2,
  },
];

/** The longest time that all servers need for their partitions, of which each acquires four at a time. */
function acquiringMs({ servers, count, copyMs, openMs }: Deploy): number {
  return servers * Math.ceil(count / 4) * Math.max(copyMs, openMs);
}
