/** Exponential back-off. */

import type { Random } from './random.ts';

export interface BackOff {
  /** The longest delay after the first failure. */
  readonly firstMs: number;
  /** The longest delay after any number of failures. */
  readonly maxMs: number;
}

/**
 * The delay after `failures` (1 or more) failures in a row. It doubles each time. With `random` it is drawn from the
 * upper half of that range, so that processes which failed together do not try again together.
 */
export function backOffMs(failures: number, { firstMs, maxMs }: BackOff, random?: Random): number {
  const ms = Math.min(maxMs, firstMs * 2 ** (failures - 1));
  return random === undefined ? ms : ms / 2 + (ms / 2) * random();
}
