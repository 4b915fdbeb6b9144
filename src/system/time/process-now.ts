import { builtIns, steadyNow } from '../built-ins/modules.ts';

/**
 * A monotonic clock, in Unix milliseconds: the start time of the process plus the elapsed time. Member events get their
 * timestamps from this clock. Compare those timestamps with `processNow()`, not with `Date.now()`, which jumps when the
 * system time changes.
 */
export function processNow(): number {
  return performance.timeOrigin + performance.now();
}

/** Returns a cheaper {@link processNow} for a caller that stays in one process, even in the simulator. */
export function processClock(): () => number {
  const clock = performance;
  const { timeOrigin } = clock;
  return () => timeOrigin + clock.now();
}

/** A smaller difference between the system's time and {@link processNow} does not count as a correction. */
const correctionMsMin = 100;

/** Returns a function that tells what to add to {@link processNow} to get the system's time. The result rarely changes. */
export function clockCorrection(): () => number {
  let correctionMs = 0;
  return () => {
    // The thread may be interrupted between two readings, so they only give a range.
    const [before, system, after] = [processNow(), Date.now(), processNow()];
    const [least, most] = [system - after - correctionMsMin, system - before + correctionMsMin];
    if (correctionMs < least || correctionMs > most) correctionMs = Math.round(system - before);
    return correctionMs;
  };
}

/** Whether a deadline of the engine has come. A test's fake clock may be far ahead of the worker thread's real one. */
export function hasCome(at: number): boolean {
  return processNow() >= at && builtIns.performance.timeOrigin + steadyNow() >= at;
}
