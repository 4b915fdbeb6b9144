/** Skips the tests of a release that `releases.ts` leaves out, or does not list as rewritten. */

import { beforeEach } from 'vitest';

import { releases } from './releases.ts';

const { leftOut, rewritten } = releases.find(
  ({ version }) => version === process.env['FOLKMOOT_TEST_RELEASE'],
)!;

beforeEach(({ task, skip }) => {
  const isAmong = (names: readonly string[]): boolean =>
    names.some((name) => `${task.name}$`.includes(name));
  skip(isAmong(Object.values(leftOut).flat()));
  if (rewritten !== undefined) skip(!isAmong(rewritten[task.file.name]!), 'repeat');
});
