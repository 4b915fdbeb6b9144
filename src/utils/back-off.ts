import type { Random } from './random.ts';

export interface BackOff {
  /** Maximum delay before the first retry. */
  readonly firstMs: number;
  /** Maximum delay before any retry, regardless of the number of failures. */
  readonly maxMs: number;
}

/**
 * Returns the delay after `failures` consecutive failures (1 or more). The delay doubles with each failure. If `random`
 * is given, the delay is shortened by a random amount of up to 50 %. Processes that failed at the same time then retry
 * at different times.
 */
export function backOffMs(failures: number, { firstMs, maxMs }: BackOff, random?: Random): number {
  const ms = Math.min(maxMs, firstMs * 2 ** (failures - 1));
  return random === undefined ? ms : ms / 2 + (ms / 2) * random();
}
