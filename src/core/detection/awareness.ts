/** Lifeguard's local health score. A high score means that this node itself is the likely cause of missing acks. */

/** The local health score, from 0 (healthy) to `max − 1`. */
export class Awareness {
  readonly #max: number;
  #score = 0;

  constructor(max: number) {
    this.#max = max;
  }

  get score(): number {
    return this.#score;
  }

  /** Adds `delta` to the score and clamps the result. A lower score is healthier. */
  apply(delta: number): void {
    this.#score = Math.min(Math.max(this.#score + delta, 0), this.#max - 1);
  }

  /** Lengthens an interval according to the score, so that an unhealthy node waits longer before it suspects others. */
  scale(intervalMs: number): number {
    return intervalMs * (this.#score + 1);
  }
}
