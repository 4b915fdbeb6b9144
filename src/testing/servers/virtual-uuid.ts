/** Generates UUIDs from a seeded random generator, so that they are the same in every run. */

import type { Random } from '../../model/random.ts';
import { randomInteger } from '../../model/random.ts';

/** Returns a version 4 UUID. */
export function virtualUuid(random: Random): string {
  return 'xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx'.replace(/[xy]/g, (place) => {
    const digit = randomInteger(random, 16);
    return (place === 'x' ? digit : (digit & 0x3) | 0x8).toString(16);
  });
}
