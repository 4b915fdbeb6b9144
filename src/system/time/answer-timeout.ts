/**
 * A timeout for an answer, which does not blame the other side for a pause of this process. After a pause, such as the
 * freeze of a serverless function, Node.js runs its expired timers before it reads the answers that wait in its sockets.
 */

import { timerDelay } from '../../utils/timer.ts';
import { inNextTurn } from '../tasks/next-turn.ts';

/** A timer that is later than this shows that the process was paused or busy. */
const lateMsMax = 250;

/**
 * A late timer that was set less than this long ago shows a busy process, which reads its sockets between its tasks.
 * CPU time cannot tell busy from frozen: a call such as `execSync` uses none.
 */
const pauseMsMin = 3_000;

/** Maximum time by which a pause extends the timeout. It is short, because connections often die during a pause. */
const extensionMsMax = 1_000;

/**
 * Maximum number of pauses that extend one timeout. A function that runs only for moments may need one run for each
 * round trip of a new connection. Without a limit, it would never give up a dead connection.
 */
const extensionsMax = 5;

interface Timers {
  now(): number;
  after(ms: number, run: () => void): () => void;
}

/** These timers keep the process alive. They let the event loop read its sockets once, which covers a short pause. */
const systemTimers: Timers = {
  now: () => performance.now(),
  after(ms, run) {
    let isCancelled = false;
    const timer = setTimeout(inNextTurn, timerDelay(ms), () => {
      if (!isCancelled) run();
    });
    return () => {
      isCancelled = true;
      clearTimeout(timer);
    };
  },
};

/** Calls `expire` after `timeoutMs`, or later if the process is paused then. Returns a function that cancels the call. */
export function answerTimeout(
  timeoutMs: number,
  expire: () => void,
  timers: Timers = systemTimers,
): () => void {
  let cancel: () => void;
  const wait = (ms: number, extensions: number): void => {
    const setAt = timers.now();
    cancel = timers.after(ms, () => {
      const wasPaused = timers.now() - setAt > Math.max(ms + lateMsMax, pauseMsMin);
      if (!wasPaused || extensions === extensionsMax) expire();
      else wait(Math.min(ms, extensionMsMax), extensions + 1);
    });
  };
  wait(timeoutMs, 0);
  return () => cancel();
}
