/** Maximum delay of a Node.js timer, in milliseconds. A timer with a longer delay fires at once. */
export const timerMsMax = 2 ** 31 - 1;

/** Limits a duration to what a timer can wait, which is almost 25 days. */
export function timerDelay(ms: number): number {
  return Math.min(ms, timerMsMax);
}
