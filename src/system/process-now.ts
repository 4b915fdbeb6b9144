/**
 * A monotonic clock: the Unix time in milliseconds at process start, plus the time elapsed since then. Member events
 * get their timestamps from this clock. Compare them with this clock and not with `Date`, because `Date` jumps when the
 * system time changes.
 */
export function processNow(): number {
  return performance.timeOrigin + performance.now();
}
