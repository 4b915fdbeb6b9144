/** In any story, a consumer that folds a stream ends with what its node lists: the same members, addresses and tags. */

import * as fc from 'fast-check';
import { it } from 'vitest';

import { cases } from '../../support/runner/cases.ts';
import { stories } from './stories.ts';
import { tell } from './tell.ts';

it('every subscriber ends with the members, addresses and tags that its node lists', async () => {
  await fc.assert(fc.property(stories, tell), { numRuns: cases(200) });
});
