/** Vitest compares bytes as it does properties, one by one. This finds equal ones at once, and leaves the rest to it. */

import { isDeepStrictEqual } from 'node:util';
import { expect } from 'vitest';

expect.addEqualityTesters([
  (a, b) => (a instanceof Uint8Array && isDeepStrictEqual(a, b) ? true : undefined),
]);
