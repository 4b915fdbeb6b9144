import { expect, it } from 'vitest';

import { paceOf } from '../../../../src/registry/callers/member-callers.ts';

it.each([
  [1, 200],
  [2, 800],
  [1_000, 2_000],
])('among %i members, a viewer waits %i ms for the callers', (members, waitMs) => {
  expect(paceOf(members, 200).waitMs).toBe(waitMs);
});
