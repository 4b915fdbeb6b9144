/** Node.js's timers as a `Clock` for checks; they do not keep the process alive. */

import { timerMsMax } from '../model/timer.ts';
import type { TimerFunctions } from './running-check.ts';

/** One timer of Node.js after the other, since each waits 24 days at most, and a TTL can be a year. */
interface LongTimer {
  current?: NodeJS.Timeout;
}

export const hostClock: TimerFunctions = {
  setTimeout: (fn, ms) => {
    const timer: LongTimer = {};
    const arm = (leftMs: number): void => {
      const due = leftMs > timerMsMax ? () => arm(leftMs - timerMsMax) : fn;
      timer.current = setTimeout(due, Math.min(leftMs, timerMsMax)).unref();
    };
    arm(ms);
    return timer;
  },
  clearTimeout: (timer) => clearTimeout((timer as LongTimer | undefined)?.current), // From `setTimeout` above.
};
