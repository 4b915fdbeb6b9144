import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { seededRandom } from '../../../../../src/utils/random.ts';
import { countMax } from '../../../../../src/registry/partitions/claims/claim.ts';
import { Shuffle } from '../../../../../src/registry/partitions/placement/shuffle.ts';

it('the lazy shuffle gives the same order as shuffling a whole array, for any expected number of draws', async () => {
  const counts = fc.oneof(fc.integer({ min: 1, max: 70 }), fc.integer({ min: 1, max: countMax }));
  const expected = fc.constantFrom(0, 0.5, 1, 2, 3, 33, 1e6);
  const property = fc.property(counts, expected, fc.nat(), (count, expectedDraws, seed) => {
    const [shuffle, random] = [new Shuffle(count, expectedDraws), seededRandom(seed)];
    const array = [...Array(count).keys()];
    const drawn = [...array.keys()].map((at) => {
      const number = random();
      const other = at + Math.floor(number * (count - at));
      [array[at], array[other]] = [array[other]!, array[at]!];
      return shuffle.draw(number);
    });
    expect(drawn).toEqual(array);
  });
  await fc.assert(property, { seed: 1, numRuns: 100, examples: [[countMax, 0, 1]] });
});
