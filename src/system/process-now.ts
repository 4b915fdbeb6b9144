/**
 * The Unix time in milliseconds at the start of the process, plus the monotonic time since then. Member events are
 * stamped with this clock. Use it instead of `Date` to compare with them, because `Date` jumps when the system time
 * changes.
 */
export function processNow(): number {
  return performance.timeOrigin + performance.now();
}
