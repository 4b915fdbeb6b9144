/** The partitioned log loses no confirmed record, and each partition ends with exactly `copies` complete holders. */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { expectOverall } from '../../support/counterexample.ts';
import { logSchedules, tellLogStory } from './log-story.ts';
import type { Plant } from './log-story.ts';

/** Fewer partitions than the example has, to save time. `partitioned-log-soak.test.ts` runs the example unchanged. */
const count = 6;

const plants: readonly (readonly [mistake: string, plant: Plant, finding: RegExp])[] = [
  [
    'a write that goes to the best holder only',
    { partitions: (real) => ({ copies: 1, holdersOf: (key) => real.holdersOf(key).slice(0, 1) }) },
    /are lost|lacks records/,
  ],
  [
    'writes during a copy that are never sent on',
    { own: () => ({ sync: () => undefined }) },
    /are lost|lacks records/,
  ],
  [
    'data that is never deleted',
    { own: () => ({ release: () => undefined }) },
    /2 are owners, is stored [3-9] times/,
  ],
];

describe('the partitioned log under joins, stops, restarts, cuts and crashes', () => {
  it('keeps every confirmed record on exactly two servers', async () => {
    const property = fc.asyncProperty(logSchedules(4), async (schedule) => {
      expect(await tellLogStory(schedule, { count })).toBeGreaterThan(0);
    });
    await fc.assert(property, { numRuns: 3 });
  });

  it.each(plants)('would find %s', async (_mistake, plant, finding) => {
    const property = fc.asyncProperty(logSchedules(2), async (schedule) => {
      await tellLogStory(schedule, { count, plant });
    });
    const { errorInstance } = await fc.check(property, { numRuns: 30, endOnFailure: true });
    expectOverall(() => expect(String(errorInstance)).toMatch(finding));
  });
});
