/**
 * Derives independent random generators from one seed, so that an extra draw from one generator does not affect the
 * others.
 */

import { seededRandom } from '../model/random.ts';
import type { Random } from '../model/random.ts';
import { fnv1a32 } from './fnv1a.ts';

/** Creates the generator for one purpose (`engine/n3/0`, `network/n3`) from a seed. */
export function forkRandom(seed: number, purpose: string): Random {
  const random = seededRandom(fnv1a32(`${seed}/${purpose}`));
  // Similar seeds give similar first numbers, so the first few are discarded.
  for (let draw = 0; draw < 4; draw += 1) random();
  return random;
}
