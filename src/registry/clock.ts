/** The registry's clock on the main thread. Tests can replace the clock to control the time. */

import { timerDelay } from '../utils/timer.ts';
import { inBackground } from '../system/requests/background.ts';
import { processNow } from '../system/time/process-now.ts';

export interface Clock {
  /** Monotonic time in Unix milliseconds. The node's journal uses the same clock. */
  now(): number;
  /** Calls `run` once after `ms`, with no deadline, and without keeping the process alive. Returns how to cancel. */
  after(ms: number, run: () => void): () => void;
}

export const systemClock: Clock = {
  now: processNow,
  after: (ms, run) => {
    const timer = inBackground(() => setTimeout(run, timerDelay(ms)));
    timer.unref();
    return () => {
      clearTimeout(timer);
    };
  },
};
