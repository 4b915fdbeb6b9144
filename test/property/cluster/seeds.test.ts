/** Any order of starts, stops, restarts, partitions and incomplete answers of a source of seeds ends in one cluster. */

import * as fc from 'fast-check';
import { it } from 'vitest';
import { cases } from '../../support/runner/cases.ts';
import { seedStories, tellSeedStory } from './seed-stories.ts';

it('servers with an unreliable source of seeds end in one cluster, and are all ready', async () => {
  const property = fc.property(seedStories({ min: 2, max: 7 }), async (story) => {
    await tellSeedStory(story);
  });
  await fc.assert(property, { numRuns: cases(80) });
});
