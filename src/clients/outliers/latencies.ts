/** A histogram of latencies with logarithmic buckets. Its size does not depend on the number of samples. */

/** The number of buckets for each doubling of the latency. With 8, the median is accurate to 5 per cent. */
const bucketsPerDoubling = 8;
/** Maximum number of buckets. The last bucket holds all latencies above about a minute. */
const bucketsMax = 16 * bucketsPerDoubling;

export class Latencies {
  readonly #buckets = new Uint32Array(bucketsMax);

  get count(): number {
    return this.#buckets.reduce((sum, count) => sum + count, 0);
  }

  add(ms: number): void {
    const bucket = Math.floor(Math.log2(1 + Math.max(0, ms)) * bucketsPerDoubling);
    const at = Math.min(bucket, bucketsMax - 1);
    this.#buckets[at] = (this.#buckets[at] ?? 0) + 1;
  }

  /** The median in milliseconds; 0 if nothing was counted. */
  get median(): number {
    let left = this.count / 2;
    for (const [at, count] of this.#buckets.entries()) {
      left -= count;
      if (count > 0 && left <= 0) return 2 ** ((at + 0.5) / bucketsPerDoubling) - 1;
    }
    return 0;
  }

  clear(): void {
    this.#buckets.fill(0);
  }
}
