/** Any order of starts, stops, restarts, partitions and incomplete answers of a source of seeds ends in one cluster. */

import * as fc from 'fast-check';
import { it } from 'vitest';
import { cases } from '../../support/runner/cases.ts';
import { seedScenarios, playSeedScenario } from './seed-scenarios.ts';

it('servers with an unreliable source of seeds end in one cluster, and are all ready', async () => {
  const property = fc.property(seedScenarios({ min: 2, max: 7 }), async (scenario) => {
    await playSeedScenario(scenario);
  });
  await fc.assert(property, { numRuns: cases(80) });
});
