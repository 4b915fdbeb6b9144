import { expect, it, onTestFinished, vi } from 'vitest';

import { timerMsMax } from '../../../../src/utils/timer.ts';
import { systemClock } from '../../../../src/registry/clock.ts';
import { within } from '../../../../src/system/time/within.ts';

it('the shared timers limit a delay that Node.js would turn into 1 ms', async () => {
  const timers = vi.spyOn(globalThis, 'setTimeout');
  onTestFinished(() => timers.mockRestore());
  systemClock.after(2 ** 31, () => undefined)();
  await within(2 ** 31, Promise.resolve());
  expect(timers.mock.calls.map(([, ms]) => ms)).toEqual([timerMsMax, timerMsMax]);
});
