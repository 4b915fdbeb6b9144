/** Whatever happens to fewer than a third of the machines, no healthy member reports a healthy member as failed. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { cases } from '../../support/runner/cases.ts';
import { expectOverall } from '../../support/runner/counterexample.ts';
import { sickScenarios, playSickScenario } from '../../support/simulation/sick-scenarios.ts';

it.each([
  { profile: 'lan', numRuns: 30 },
  { profile: 'local', numRuns: 10 },
] as const)(
  'while fewer than a third of the machines are sick, no healthy member reports another as failed ($profile)',
  async ({ profile, numRuns }) => {
    let sickFailures = 0;
    await fc.assert(
      fc.property(sickScenarios({ min: 4, max: 16 }), (scenario) => {
        const outcome = playSickScenario(scenario, { profile });
        expect(outcome.falseFailures).toEqual([]);
        sickFailures += outcome.sickFailures;
      }),
      { numRuns: cases(numRuns) },
    );
    expectOverall(() => expect(sickFailures).toBeGreaterThan(0));
  },
);
