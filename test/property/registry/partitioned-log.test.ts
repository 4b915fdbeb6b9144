/** The partitioned log loses no confirmed record, and each partition ends with exactly `copies` complete files. */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { expectOverall } from '../../support/counterexample.ts';
import { logStories } from './log-faults.ts';
import { tellLogStory } from './log-story.ts';
import type { Plant } from './log-story.ts';

/** Fewer partitions than the example has, to save time. `partitioned-log-soak.test.ts` runs the example unchanged. */
const count = 6;

const plants: readonly (readonly [mistake: string, plant: Plant, finding: RegExp])[] = [
  [
    'a write that goes to the best holder only',
    {
      partitions: (real) => ({
        copies: 1,
        holdersOfPartition: (partition) => real.holdersOfPartition(partition).slice(0, 1),
      }),
    },
    /on no disk|misses confirmed|lacks records/,
  ],
  [
    'a sync that sends nothing',
    { own: (calls) => ({ ...calls, sync: () => undefined }) },
    /on no disk|misses confirmed|lacks records/,
  ],
  [
    'files that are never deleted',
    { own: (calls) => ({ ...calls, release: () => undefined }) },
    /2 are owners, is stored [3-9] times/,
  ],
  [
    'files that Folkmoot is not told of',
    { own: (calls) => ({ ...calls, stored: [], startEmpty: 'always' }) },
    /on no disk|misses confirmed|is stored [3-9] times/,
  ],
  ['a write that is confirmed before it is on the disk', { ignoresSync: true }, /on no disk/],
];

describe('the partitioned log under joins, stops, crashes, cuts, bad disks and restarts of all servers', () => {
  it('always has every confirmed record on a disk, and in the end on exactly two', async () => {
    const property = fc.asyncProperty(logStories(3), async (story) => {
      expect(await tellLogStory(story, { count })).toBeGreaterThan(0);
    });
    await fc.assert(property, { numRuns: 3 });
  });

  it.each(plants)(
    'fails this property with a planted fault: %s',
    { tags: 'long' },
    async (_mistake, plant, finding) => {
      const property = fc.asyncProperty(logStories(2), async (story) => {
        await tellLogStory(story, { count, plant });
      });
      const { errorInstance } = await fc.check(property, { numRuns: 30, endOnFailure: true });
      expectOverall(() => expect(String(errorInstance)).toMatch(finding));
    },
  );
});
