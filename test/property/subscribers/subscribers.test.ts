/** In any scenario, a consumer that folds a stream ends with what its node lists: the same members, addresses and tags. */

import * as fc from 'fast-check';
import { it } from 'vitest';

import { cases } from '../../support/runner/cases.ts';
import { size } from '../../support/runner/night.ts';
import { scenarios } from './scenarios.ts';
import { playScenario } from './play.ts';

it('every subscriber ends with the members, addresses and tags that its node lists', async () => {
  await fc.assert(fc.property(scenarios, playScenario), {
    numRuns: cases(size({ ci: 30, night: 200 })),
  });
});
