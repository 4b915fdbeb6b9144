/** Exponential back-off. */

import type { Random } from './random.ts';

export interface BackOff {
  /** The longest delay after the first failure. */
  readonly firstMs: number;
  /** The longest delay after any number of failures. */
  readonly maxMs: number;
}

/**
 * The delay after `failures` failures in a row, counted from 1. It doubles with each failure. With `random`, the result
 * is between half the delay and the full delay, so that processes that failed together do not retry together.
 */
export function backOffMs(failures: number, { firstMs, maxMs }: BackOff, random?: Random): number {
  const ms = Math.min(maxMs, firstMs * 2 ** (failures - 1));
  return random === undefined ? ms : ms / 2 + (ms / 2) * random();
}
