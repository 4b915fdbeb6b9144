import { expect, it } from 'vitest';

import { systemClock } from '../../../src/registry/clock.ts';
import { timeLeftMs, withDeadline } from '../../../src/system/requests/deadline.ts';

it('a timer of the registry does not inherit the deadline of the request that has set it', async () => {
  const left = new Promise((resolve) => {
    withDeadline(600_000, () => systemClock.after(0, () => resolve(timeLeftMs())));
  });
  expect(await left).toBe(Infinity);
});
