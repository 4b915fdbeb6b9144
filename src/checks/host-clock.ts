/** Timers for checks, built on Node.js timers. They do not keep the process alive. */

import { timerMsMax } from '../utils/timer.ts';

/** Timer functions as XState expects them. */
export interface TimerFunctions {
  setTimeout(fn: () => void, ms: number): unknown;
  clearTimeout(id: unknown): void;
}

/** A chain of Node.js timers. One Node.js timer waits at most 24 days, but a TTL can be a year. */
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
  // The cast is safe, because `hostClock.setTimeout` always returns a `LongTimer`.
  clearTimeout: (timer) => clearTimeout((timer as LongTimer | undefined)?.current),
};
