/** What the log says about a source of seeds that keeps failing. */

import { expect, it } from 'vitest';

import { SeedRecord } from '../../../../src/node/seeding/seed-record.ts';
import { keptWarnings } from '../../../support/results/kept-log.ts';

it.each([
  ['once if its error stays the same', ['a', 'a', 'a', 'a'], ['a']],
  ['again if its error has a new cause', ['a', 'a', 'a', 'b', 'c', 'c', 'c'], ['a', 'b', 'c']],
  [
    'at once if it has answered in between',
    ['a', 'b', 'c', 'd', undefined, 'd'],
    ['a', 'b', 'd', 'd'],
  ],
  [
    'less and less often if each error has its own request id',
    Array.from({ length: 500 }, (_, at) => `request ${at + 1}`),
    [1, 2, 4, 8, 16, 32, 64, 128, 256].map((id) => `request ${id}`),
  ],
])('a failing source of seeds is logged %s', (_, errors, logged) => {
  const { warnings, logger } = keptWarnings();
  const record = new SeedRecord('function', logger);
  for (const error of errors) record.lookedUp({ targets: [], unknown: [] }, error);
  expect(warnings.map(({ reason }) => reason)).toEqual(logged);
  expect(record.stats.error).toBe(errors.at(-1));
});
