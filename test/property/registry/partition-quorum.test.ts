/** With data on disks, a read has every confirmed record or fails, and a majority of the disks serves. */

import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { cases } from '../../support/runner/cases.ts';
import { expectOverall } from '../../support/runner/counterexample.ts';
import { size } from '../../support/runner/night.ts';
import { actions, playQuorumScenario, settledMs } from './quorum-scenario.ts';
import type { Outcome, QuorumScenario, Step } from './quorum-scenario.ts';

const step = fc.tuple(
  fc.constantFrom(...actions, 'start', 'cut', 'add'),
  fc.nat(511),
  fc.constantFrom(settledMs, 0, 300, 1_000, 4_000, 12_000, settledMs),
);
const fields = {
  copies: fc.constantFrom(3, 3, 3, 2, 2, 1, 4, 5),
  spare: fc.nat(2),
  copyMs: fc.constantFrom(50, 2_500),
  lagsMs: fc.array(fc.constantFrom(1, 50, 300), { minLength: 1, maxLength: 3 }),
  detectionMs: fc.constantFrom(5_000, 8_000),
  meetMs: fc.constantFrom(0, 0, 1_500, 3_000),
  relaysRecords: fc.boolean(),
  isCopyBuffered: fc.boolean(),
  failingEarly: fc.subarray([0, 1, 2, 3, 4]),
  steps: fc.array(step, { maxLength: 14, size: 'max' }),
};
const slowDisks = {
  syncMs: fc.array(fc.constantFrom(10, 100, 1_000, 2_500), { minLength: 1, maxLength: 5 }),
  saveMs: fc.constantFrom(10, 10, 800),
};
const stepOf = (some: Step[0][], waitsMs: number[]) =>
  fc.tuple(fc.constantFrom(...some), fc.nat(511), fc.constantFrom(...waitsMs));
const newcomer = stepOf(['add', 'add behind the cut', 'start all'], [0, 300, settledMs]);
const move = stepOf(['add', 'remove'], [0, 1_200, 2_700]);
const cut = stepOf(['cut'], [300, 1_200]);
const anyFaults = fc.record(fields);
// Single steps would rarely line up like this.
const cutDuringMove = fc.record({
  ...fields,
  ...slowDisks,
  startMs: fc.constant(20_000),
  steps: fc.tuple(move, move, cut, newcomer, newcomer, newcomer),
});
const creation = {
  ...fields,
  startMs: fc.constantFrom(30, 150, 300),
  opensMs: fc.array(fc.constantFrom(10, 10, 2_500, 5_000), { minLength: 1, maxLength: 5 }),
};
const cutDuringCreation = fc.record({
  ...creation,
  steps: fc.tuple(cut, newcomer, newcomer, fc.oneof(cut, newcomer), newcomer),
});
const added = stepOf(['add', 'add behind the cut'], [0, 300, 1_000]);
const shortCut = fc.record({
  ...fields,
  steps: fc.tuple(cut, added, added, added, added, added, stepOf(['heal'], [12_000])),
});
const cutOff = (...picks: number[]) =>
  fc.constantFrom(...picks.map((pick): Step => ['cut', pick, 12_000]));
const heir = stepOf(['add'], [4_000]);
// The first cut takes one founder away, and the second leaves the founders among themselves.
const lateFounder = fc.record({
  ...creation,
  steps: fc.tuple(cutOff(1, 2), heir, heir, heir, heir, cutOff(7, 15), newcomer),
});
const rapid = fc.record({
  ...fields,
  ...slowDisks,
  steps: fc.array(
    stepOf(
      [
        'add',
        'remove',
        'cut',
        'cut',
        'crash',
        'start',
        'fill disk',
        'slow disk',
        'power loss of all',
      ],
      [100, 300, 600, 1_000, 2_700, 4_000, 16_000, 19_000],
    ),
    { minLength: 6, maxLength: 12 },
  ),
});
const scenarios = fc.oneof(
  { arbitrary: anyFaults, weight: 5 },
  { arbitrary: rapid, weight: 3 },
  { arbitrary: cutDuringMove, weight: 2 },
  fc.record(creation),
  cutDuringCreation,
  shortCut,
  lateFounder,
);

// The back-off of the calls has jitter.
const { random } = Math;
beforeEach(() => void (Math.random = () => 0.5));
afterEach(() => void (Math.random = random));

/** Both properties draw the same scenarios, so each is played only once. */
const outcomes = new Map<string, Promise<Outcome>>();

/** Returns the sums of all scenarios. */
async function assertNone(faults: 'staleReads' | 'needlessWaits'): Promise<Outcome['counts']> {
  const sums = { reads: 0, failedReads: 0, majorities: 0, allowedStops: 0, merges: 0 };
  const property = fc.property<[QuorumScenario]>(scenarios, async (scenario) => {
    const outcome = await outcomes.getOrInsertComputed(JSON.stringify(scenario), () =>
      playQuorumScenario(scenario),
    );
    for (const name of Object.keys(sums) as (keyof typeof sums)[])
      sums[name] += outcome.counts[name];
    expect(outcome[faults].slice(0, 1)).toEqual([]);
  });
  await fc.assert(property, { numRuns: cases(size({ ci: 100, night: 300 })) });
  return sums;
}

describe('under cuts at any moment, crashes, power losses, full, slow and lost disks, new names, and added and removed servers', () => {
  it('no read of a partition succeeds without a record that was confirmed before it began', async () => {
    const { reads, failedReads, merges } = await assertNone('staleReads');
    expectOverall(() =>
      expect([reads > failedReads, failedReads > 0, merges > 0]).toEqual([true, true, true]),
    );
  });

  it('a partition has a holder wherever most of its group is, names what it waits for, and waits for nothing once all disks are back', async () => {
    const { majorities, allowedStops } = await assertNone('needlessWaits');
    expectOverall(() => {
      expect(majorities).toBeGreaterThan(500 * size({ ci: 1 / 3, night: 1 }));
      expect(allowedStops).toBeGreaterThan(5 * size({ ci: 1 / 3, night: 1 }));
    });
  });
});
