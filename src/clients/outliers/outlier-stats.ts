/** What outlier detection keeps in the record of an instance. */

import { Latencies } from './latencies.ts';

/** `successes`, `failures` and `latencies` cover the current interval. */
export class OutlierStats {
  successes = 0;
  failures = 0;
  readonly latencies = new Latencies();
  failuresInARow = 0;
  ejectedUntil = 0;
  /** The number of times that the instance was ejected. Each interval without an ejection subtracts one. */
  ejections = 0;

  get volume(): number {
    return this.successes + this.failures;
  }
}
