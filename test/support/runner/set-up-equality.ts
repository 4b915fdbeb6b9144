/** Vitest compares byte arrays slowly. This tester accepts equal ones at once; Vitest still judges all others. */

import { isDeepStrictEqual } from 'node:util';
import { expect } from 'vitest';

expect.addEqualityTesters([
  (a, b) => (a instanceof Uint8Array && isDeepStrictEqual(a, b) ? true : undefined),
]);
