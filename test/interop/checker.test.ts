/** One quick round of the checker for each subject. `npm run stress -- checker` is the long run. */
// @module-tag long

import { describe, expect, it } from 'vitest';

import { check } from '../checker/check.ts';
import { subjects } from '../checker/subjects/index.ts';
import { seedOr } from '../support/runner/seed.ts';

const seed = seedOr(1);

describe.concurrent(
  'after drawn faults, readers have what live owners offer, and have lost none',
  () => {
    for (const [name, { missing }] of Object.entries(subjects)) {
      it.skipIf(missing !== undefined)(
        `${name}${missing === undefined ? '' : ` (${missing})`}`,
        async () => {
          const { failure, faults } = await check(name, { seed, durationMs: 0, isQuick: true });
          expect(failure.join('\n')).toBe('');
          expect(faults.size).toBe(3);
        },
      );
    }
  },
);
