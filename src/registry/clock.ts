/** The registry's clock on the main thread. Tests can replace the clock to control the time. */

import { timerDelay } from '../model/timer.ts';
import { processNow } from '../system/process-now.ts';

export interface Clock {
  /** Monotonic time in Unix milliseconds. The node's journal uses the same clock. */
  now(): number;
  /** Calls `run` once after `ms`, without keeping the process alive. Returns a function that cancels the call. */
  after(ms: number, run: () => void): () => void;
}

export const systemClock: Clock = {
  now: processNow,
  after: (ms, run) => {
    const timer = setTimeout(run, timerDelay(ms));
    timer.unref();
    return () => {
      clearTimeout(timer);
    };
  },
};
