/** Derives independent random generators from one seed. Drawing from one generator does not affect the others. */

import { seededRandom } from '../utils/random.ts';
import type { Random } from '../utils/random.ts';
import { fnv1a32 } from './tracing/fnv1a.ts';

/** Derives a random generator from a seed. `purpose` is a label, such as `engine/n3/0` or `network/n3`. */
export function forkRandom(seed: number, purpose: string): Random {
  const random = seededRandom(fnv1a32(`${seed}/${purpose}`));
  // Discard a few numbers, because generators with similar seeds start with similar numbers.
  for (let draw = 0; draw < 4; draw += 1) random();
  return random;
}
