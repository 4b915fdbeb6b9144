/** Only the latest release runs all its public tests, so a file that it lacks would stop running unnoticed. */
// @module-tag long

import { expect, it } from 'vitest';

import { checkOut, present } from '../released/check-out.ts';
import { releases as tested } from '../released/releases.ts';
import { publicTests } from '../released/selection.ts';
import { commits } from '../support/machine/peer-records.ts';

function publicFilesOf(version: string | undefined): string[] {
  const root = version === undefined ? present : checkOut(commits[version]!);
  return [...publicTests(root, 'integration'), ...publicTests(root, 'sim')];
}

it.each(tested.map((release, at) => ({ ...release, next: tested[at + 1]?.version })))(
  'each public test file of $version is public in the next version, unless releases.ts gives a reason',
  ({ version, next, noLongerPublic = {} }) => {
    const kept = publicFilesOf(next);
    const lost = publicFilesOf(version).filter((file) => !kept.includes(file));
    expect(lost.toSorted()).toEqual(Object.keys(noLongerPublic).toSorted());
  },
);
