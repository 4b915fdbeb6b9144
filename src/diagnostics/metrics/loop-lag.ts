/** Measures the event loop lag of this thread. Measuring stops if nobody has read the results for a while. */

import { Histogram } from '../../utils/histogram.ts';
import type { HistogramCounts } from '../../utils/histogram.ts';

export const lagTimes = {
  /** Time between two measurements of the event loop lag. */
  intervalMs: 100,
  /** How long measuring continues after the last call of `read`. The value exceeds the usual scrape interval. */
  idleMs: 300_000,
} as const;

const limitsMs = [1, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000];

export class LoopLag {
  readonly #now: () => number;
  readonly #lags = new Histogram(limitsMs);
  #timer: NodeJS.Timeout | undefined;
  #measuredAt = 0;
  #readAt = 0;

  /** `now` returns the time in milliseconds on a monotonic clock. */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** Returns a histogram of the event loop delays measured so far, in ms. */
  read(): HistogramCounts {
    this.#readAt = this.#now();
    if (this.#timer === undefined) {
      this.#measuredAt = this.#readAt;
      this.#timer = setInterval(() => this.#measure(), lagTimes.intervalMs).unref();
    }
    return this.#lags.counts;
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #measure(): void {
    const now = this.#now();
    this.#lags.add(Math.max(0, now - this.#measuredAt - lagTimes.intervalMs));
    this.#measuredAt = now;
    if (now - this.#readAt > lagTimes.idleMs) this.stop();
  }
}
