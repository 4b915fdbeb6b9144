/**
 * No `release` removes a needed copy, a server that may stop never has the only copy, and all partitions reach their
 * owners.
 */

import * as fc from 'fast-check';
import { afterEach, describe, expect, it } from 'vitest';

import { cases } from '../../support/runner/cases.ts';
import { expectOverall } from '../../support/runner/counterexample.ts';
import { waits } from '../../support/runner/waits.ts';
import { actions, names, Fixture } from './partition-scenario.ts';

const step = fc.tuple(
  fc.constantFrom(...names),
  fc.constantFrom(...actions),
  waits(1_000, 3_000, 12_000),
);
const scenarios = fc.record({
  copies: fc.constantFrom(1, 2, 3),
  lagsMs: fc.tuple(...names.map(() => fc.constantFrom(1, 50, 400))),
  steps: fc.array(step, { maxLength: 12, size: 'max' }),
});

const { random } = Math;
afterEach(() => void (Math.random = random));

async function assertScenarios(numRuns: number): Promise<void> {
  // The back-off of the calls has jitter.
  Math.random = () => 0.5;
  let [releases, wipes] = [0, 0];
  const property = fc.property(scenarios, async (scenario) => {
    const fixture = new Fixture(scenario);
    await fixture.play();
    expect(fixture.counts.confirmed).toBeGreaterThan(0);
    releases += fixture.counts.releases;
    wipes += fixture.counts.wipes;
  });
  await fc.assert(property, { numRuns: cases(numRuns) });
  expectOverall(() => expect([releases > numRuns, wipes > 0]).toEqual([true, true]));
}

describe('partitions keep every record while calls fail, hang or are slow, and servers come, go or are cut off', () => {
  it('(two cut-off servers go on confirming writes)', async () => {
    const steps = [
      ['d', 'start', 12_000],
      ['b', 'cut off two', 12_000],
      ['c', 'works', 12_000],
    ] as const;
    const fixture = new Fixture({ copies: 3, lagsMs: [1, 1, 1, 1], steps });
    await expect(fixture.play()).resolves.toBeUndefined();
  });

  it('(50 scenarios)', () => assertScenarios(50));
  it('(400 scenarios)', { tags: 'night' }, () => assertScenarios(400));
});
