/** Counts measurements in buckets. A histogram covers all values, while a `Sampler` keeps only recent values. */

/** The state of a histogram, as plain data. */
export interface HistogramCounts {
  /** The upper limits of the buckets, in ascending order. One extra bucket takes all higher values. */
  readonly limits: readonly number[];
  /** The number of values in each bucket. This array has one more element than `limits`. */
  readonly counts: readonly number[];
  readonly sum: number;
}

export class Histogram {
  readonly #limits: readonly number[];
  readonly #counts: number[];
  #sum = 0;

  constructor(limits: readonly number[]) {
    this.#limits = limits;
    this.#counts = Array.from({ length: limits.length + 1 }, () => 0);
  }

  add(value: number): void {
    let bucket = 0;
    // The upper limit of a bucket is inclusive.
    while (value > (this.#limits[bucket] ?? Infinity)) bucket += 1;
    this.#counts[bucket] = (this.#counts[bucket] ?? 0) + 1;
    this.#sum += value;
  }

  get counts(): HistogramCounts {
    return { limits: this.#limits, counts: [...this.#counts], sum: this.#sum };
  }
}

/** Adds two histograms that have the same limits. */
export function sumOfHistograms(one: HistogramCounts, other: HistogramCounts): HistogramCounts {
  return {
    limits: one.limits,
    counts: one.counts.map((count, bucket) => count + (other.counts[bucket] ?? 0)),
    sum: one.sum + other.sum,
  };
}
