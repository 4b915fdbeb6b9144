/** Keeps the count and the latest values of a repeated measurement. Reading does not reset them. */

/** Maximum number of values that a sampler keeps. A reader that polls too rarely misses older values. */
export const samplesMax = 128;

/** The latest values of a measurement. */
export interface Samples {
  /** Total number of values so far. */
  readonly count: number;
  /** The latest values, oldest first. There are at most {@link samplesMax}. */
  readonly latest: readonly number[];
}

export const noSamples: Samples = { count: 0, latest: [] };

export class Sampler {
  readonly #values: number[] = [];
  #count = 0;

  add(value: number, times = 1): void {
    const end = this.#count + times;
    for (let at = this.#count; at < end; at += 1) this.#values[at % samplesMax] = value;
    this.#count = end;
  }

  get samples(): Samples {
    const start = this.#count < samplesMax ? 0 : this.#count % samplesMax;
    const latest = [...this.#values.slice(start), ...this.#values.slice(0, start)];
    return { count: this.#count, latest };
  }
}

/** Returns the values added between `before` and `now`. If the count was reset, returns all values in `now`. */
export function samplesSince(before: Samples | undefined, now: Samples): readonly number[] {
  const known = before !== undefined && before.count <= now.count ? before.count : 0;
  const fresh = now.count - known;
  return fresh >= now.latest.length ? now.latest : now.latest.slice(now.latest.length - fresh);
}
