/** The waits and durations of drawn scenarios. */

import * as fc from 'fast-check';

/** As many waits of 1 to 10 ms as of 100 to 1,000 ms. */
const belowSecond = fc.nat(29).map((tenths) => Math.round(10 ** (tenths / 10)));

/** Like `schedules`, draws no wait and some milliseconds, which races need, beside the times that matter to a scenario. */
export function waits(...usualMs: number[]): fc.Arbitrary<number> {
  const usual = { weight: 3, arbitrary: fc.constantFrom(...usualMs) };
  return fc.oneof({ withCrossShrink: true }, fc.constant(0), belowSecond, usual);
}
