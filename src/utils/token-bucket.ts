/** A token bucket: it fills at a fixed rate per second, up to a maximum burst. Callers pass in the time. */

export class TokenBucket {
  readonly #perMs: number;
  readonly #burst: number;
  #tokens: number;
  #filledAt: number;

  constructor(budget: { readonly perSecond: number; readonly burst: number }, now: number) {
    this.#perMs = budget.perSecond / 1000;
    this.#burst = budget.burst;
    this.#tokens = budget.burst;
    this.#filledAt = now;
  }

  /** The tokens that can be spent now; negative after overspending. */
  available(now: number): number {
    const passedMs = Math.max(0, now - this.#filledAt);
    this.#tokens = Math.min(this.#burst, this.#tokens + passedMs * this.#perMs);
    this.#filledAt = Math.max(now, this.#filledAt);
    return this.#tokens;
  }

  /** Spends tokens, even if too few are available. The resulting debt is limited to the burst size. */
  spend(amount: number, now: number): void {
    this.#tokens = Math.max(-this.#burst, this.available(now) - amount);
  }

  /**
   * Returns the milliseconds until `amount` tokens are available, or 0 if they are available now. If `amount` exceeds
   * the burst size, returns the time until the bucket is full.
   */
  waitMs(amount: number, now: number): number {
    const missing = Math.min(amount, this.#burst) - this.available(now);
    return missing <= 0 ? 0 : missing / this.#perMs;
  }
}
