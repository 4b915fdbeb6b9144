/** With three copies or more on disks, a read has every confirmed record or fails, and a majority of the disks serves. */

import fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { cases } from '../../support/runner/cases.ts';
import { expectOverall } from '../../support/runner/counterexample.ts';
import { play } from '../../unit/registry/partitions/scene.ts';
import { actions, playQuorumStory, settledMs } from './quorum-story.ts';
import type { Outcome, QuorumStory } from './quorum-story.ts';

const step = fc.tuple(
  fc.constantFrom(...actions, 'start', 'cut', 'add'),
  fc.nat(511),
  fc.constantFrom(settledMs, 0, 300, 1_000, 4_000, 12_000, settledMs),
);
const stories = fc.record({
  copies: fc.constantFrom(3, 3, 3, 4, 5),
  spare: fc.nat(2),
  copyMs: fc.constantFrom(50, 2_500),
  lagsMs: fc.array(fc.constantFrom(1, 50, 300), { minLength: 1, maxLength: 3 }),
  detectionMs: fc.constantFrom(5_000, 8_000),
  steps: fc.array(step, { maxLength: 14, size: 'max' }),
});

/** Each of these stories has a stale read if one rule is taken out. */
const safetyStories: readonly QuorumStory[] = [
  // A half-copied file does not count.
  {
    copies: 5,
    spare: 2,
    copyMs: 50,
    lagsMs: [300, 50, 1],
    steps: [
      ['cut', 4, 4_000],
      ['start', 2, settledMs],
      ['power loss', 4, 1_000],
      ['remove', 4, 1_000],
      ['crash', 1, settledMs],
      ['crash', 3, 12_000],
    ],
  },
  // A holder goes on only with most of its group.
  {
    copies: 3,
    spare: 2,
    copyMs: 50,
    lagsMs: [1, 1],
    steps: [
      ['add', 115, 12_000],
      ['crash', 3, 300],
      ['add', 161, 300],
      ['add', 85, 300],
      ['cut', 210, settledMs],
    ],
  },
  // A copy resumes only with most of its group.
  {
    copies: 5,
    spare: 1,
    copyMs: 50,
    lagsMs: [1],
    steps: [
      ['power loss', 338, 4_000],
      ['cut', 411, 4_000],
      ['remove', 305, 12_000],
      ['remove', 197, settledMs],
      ['start under a new name', 317, settledMs],
      ['start under a new name', 84, 4_000],
    ],
  },
  // A member counts for that only if it remembers the copy too.
  {
    copies: 3,
    spare: 1,
    copyMs: 50,
    lagsMs: [300, 300],
    steps: [
      ['crash', 171, settledMs],
      ['cut', 131, 4_000],
      ['start', 451, settledMs],
    ],
  },
  // No new copy is made from a minority.
  {
    copies: 5,
    spare: 1,
    copyMs: 2_500,
    lagsMs: [1, 300, 300],
    steps: [
      ['cut', 285, settledMs],
      ['planned restart', 477, 12_000],
      ['add', 17, 4_000],
      ['cut', 361, 4_000],
    ],
  },
  // A quorum also counts the members that are away.
  {
    copies: 5,
    spare: 0,
    copyMs: 2_500,
    lagsMs: [300],
    steps: [
      ['add', 373, 0],
      ['remove', 74, settledMs],
      ['cut', 50, 4_000],
      ['cut', 221, 4_000],
    ],
  },
  // The heirs of a leaver keep no absent member in its place.
  {
    copies: 3,
    spare: 1,
    copyMs: 2_500,
    lagsMs: [300, 1, 1],
    steps: [
      ['planned restart', 232, 300],
      ['allowed stop', 480, 0],
      ['remove', 460, 0],
      ['add', 108, 4_000],
      ['cut', 437, 12_000],
      ['start all', 333, settledMs],
    ],
  },
  // A replaced copy that returns as a holder joins the group only after a sync.
  {
    copies: 3,
    spare: 4,
    copyMs: 50,
    lagsMs: [50, 300, 300],
    steps: [
      ['cut', 81, 12000],
      ['cut', 245, settledMs],
      ['cut', 296, settledMs],
      ['cut', 297, 4000],
    ],
  },
  // Two lone holders of different groups are no quorum.
  {
    copies: 3,
    spare: 2,
    copyMs: 50,
    lagsMs: [300],
    steps: [
      ['cut', 337, 17000],
      ['cut', 7, 300],
      ['cut', 72, 4000],
      ['cut', 214, 17000],
      ['cut', 117, settledMs],
      ['cut', 153, 12000],
    ],
  },
  // A leaver that has not synced stays in the group.
  {
    copies: 5,
    spare: 1,
    copyMs: 50,
    lagsMs: [1],
    detectionMs: 8_000,
    steps: [
      ['power loss', 338, 4_000],
      ['cut', 411, 4_000],
      ['remove', 305, 12_000],
      ['remove', 197, settledMs],
      ['start under a new name', 317, settledMs],
      ['start under a new name', 84, 4_000],
    ],
  },
  // No new copy is made from a holder that lacks most of its group.
  {
    copies: 5,
    spare: 4,
    copyMs: 50,
    lagsMs: [1, 300],
    detectionMs: 8_000,
    steps: [
      ['cut', 83, settledMs],
      ['cut', 46, 8_000],
    ],
  },
  // A copy does not resume on the old record of a server that has just returned.
  {
    copies: 3,
    spare: 3,
    copyMs: 50,
    lagsMs: [300, 50],
    steps: [
      ['cut', 240, 4000],
      ['cut', 287, 300],
      ['cut', 120, settledMs],
      ['cut', 430, 4000],
    ],
  },
  // No new copy is made from a holder that is back from a cut, and has yet to notice the next one.
  {
    copies: 3,
    spare: 3,
    copyMs: 50,
    lagsMs: [50],
    steps: [
      ['cut', 501, 12_000],
      ['cut', 436, 4_000],
      ['cut', 277, 300],
      ['cut', 458, 17_000],
      ['cut', 491, settledMs],
    ],
  },
  // A copy that is outnumbered does not return at once through a holder that has counted on it.
  {
    copies: 5,
    spare: 2,
    copyMs: 50,
    lagsMs: [50],
    detectionMs: 8_000,
    steps: [
      ['cut', 106, 4_000],
      ['remove', 157, 17_000],
      ['cut', 488, 12_000],
    ],
  },
  // No new copy is made if all the sources are back from a cut.
  {
    copies: 3,
    spare: 4,
    copyMs: 50,
    lagsMs: [1],
    steps: [
      ['cut', 488, settledMs],
      ['cut', 68, 4_000],
      ['cut', 86, 12_000],
    ],
  },
];

/** In each of these, a partition waits without need if one rule is taken out. */
const livenessStories: readonly QuorumStory[] = [
  // A group forgets a member whose copy is replaced.
  {
    copies: 3,
    spare: 2,
    copyMs: 2_500,
    lagsMs: [50, 300],
    steps: [
      ['allowed stop', 42, settledMs],
      ['cut', 171, 12_000],
      ['start all', 356, settledMs],
    ],
  },
  // It does so at once, even within `graceMs`.
  {
    copies: 3,
    spare: 1,
    copyMs: 2_500,
    lagsMs: [300, 300, 1],
    steps: [
      ['add', 464, 1_000],
      ['power loss', 92, 12_000],
      ['cut', 88, settledMs],
    ],
  },
  // A disk stays the same member under a new name.
  {
    copies: 3,
    spare: 1,
    copyMs: 50,
    lagsMs: [50, 1],
    steps: [
      ['power loss of all', 358, 0],
      ['start under a new name', 290, 12_000],
      ['cut', 434, 1_000],
      ['start all', 322, settledMs],
    ],
  },
];

// The back-off of the calls has jitter.
const { random } = Math;
beforeEach(() => void (Math.random = () => 0.5));
afterEach(() => void (Math.random = random));

/** Returns the sums of all stories. */
async function assertNone(
  faults: 'staleReads' | 'needlessWaits',
  examples: readonly QuorumStory[],
): Promise<Outcome['counts']> {
  const sums = { reads: 0, failedReads: 0, majorities: 0, allowedStops: 0 };
  const property = fc.asyncProperty<[QuorumStory]>(stories, async (story) => {
    const outcome = await playQuorumStory(story);
    for (const name of Object.keys(sums) as (keyof typeof sums)[])
      sums[name] += outcome.counts[name];
    expect(outcome[faults].slice(0, 1)).toEqual([]);
  });
  const numRuns = examples.length + cases(200);
  await fc.assert(property, { numRuns, examples: examples.map((story) => [story]) });
  return sums;
}

describe('under crashes, power losses, cuts, new names, planned restarts, and added and removed servers', () => {
  it('no read of a partition succeeds without a record that was confirmed before it began', async () => {
    const { reads, failedReads } = await assertNone('staleReads', safetyStories);
    expectOverall(() => expect([reads > failedReads, failedReads > 0]).toEqual([true, true]));
  });

  it('a partition has a holder whenever most of its disks reach each other, and after each allowed stop', async () => {
    const { majorities, allowedStops } = await assertNone('needlessWaits', livenessStories);
    expectOverall(() => expect([majorities > 500, allowedStops > 10]).toEqual([true, true]));
  });
});

it('a quorum has most of the group, even if all other holders that the sender has asked answer', async () => {
  const held = (names: readonly string[]) => names.map((name) => `${name} held`).join(', ');
  const property = fc.asyncProperty(
    fc.subarray(['a', 'b', 'c', 'd'], { minLength: 2 }),
    fc.nat(2),
    fc.subarray(['x', 'y', 'z']),
    fc.subarray(['x', 'y', 'z']),
    async (others, lost, strangers, replaced) => {
      const copies = others.length + 1;
      const left = others.slice(Math.min(lost, Math.floor((copies - 1) / 2)));
      const { server } = await play([
        { copies, see: held(others), own: { stored: [] } },
        { see: held([...left, ...strangers]), sync: 'hangs' },
      ]);
      const quorum = server.partitions.quorumOf(0, ['me', ...others, ...replaced]);
      const outside = new Set([...strangers, ...replaced]).size;
      expect(quorum - outside).toBe(Math.floor(copies / 2) + 1);
    },
  );
  await fc.assert(property, { numRuns: cases(100) });
});
