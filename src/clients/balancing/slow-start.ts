/**
 * Gradually increases the share of requests that a new instance gets, like Envoy's slow start. A new server is slow
 * until its caches, connections and code are warm.
 */

import { checked, duration, integer } from '../../options/option-table.ts';
import type { OptionTable } from '../../options/option-table.ts';
import type { Random } from '../../utils/random.ts';

/** How a new instance's share of requests grows. */
export interface SlowStartOptions {
  /** How long an instance counts as new, in milliseconds. Default 30,000. */
  readonly slowStartWindowMs?: number;
  /**
   * Controls how fast a new instance's share of requests grows. With a value above 1, the share grows fastest at the
   * start of `slowStartWindowMs`. With a value below 1, it grows fastest at the end. Default 1, which is linear.
   */
  readonly aggression?: number;
  /** The minimum load of a new instance, as a percentage of the instance's normal load. Default 10. */
  readonly minWeightPercent?: number;
}

export type ResolvedSlowStart = Required<SlowStartOptions>;

export const slowStartOptions = {
  slowStartWindowMs: duration(30_000, { min: 1 }),
  aggression: {
    initial: 1,
    parse: checked<number>(
      (value) => Number.isFinite(value) && Number(value) > 0,
      'Give a number above 0.',
    ),
  },
  minWeightPercent: integer(10, { min: 0 }),
} satisfies OptionTable<SlowStartOptions>;

/** Decides at random whether a request skips an instance of this age. Newer instances are skipped more often. */
export function isSkipped(options: ResolvedSlowStart, ageMs: number, random: Random): boolean {
  const { slowStartWindowMs, aggression, minWeightPercent } = options;
  const age = ageMs / slowStartWindowMs;
  return age < 1 && random() >= Math.max(minWeightPercent / 100, age ** (1 / aggression));
}
