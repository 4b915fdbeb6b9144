/**
 * Limits how often a reader goes through a whole list. One pass for each change would make a burst quadratic. This is a
 * token bucket over the items that the passes read, so a single change, or a burst in a short list, is not delayed.
 */

/** An item takes a few microseconds, so this rate takes about a hundredth of the thread. */
export const pacedItemsPerMs = 5;

/** The number of items that passes may read before the rate applies. */
export const unpacedItemsMax = 2_500;

export class Pacer {
  /** The items that have been read, less those that time has paid for. */
  #debt = 0;
  #debtAt = 0;
  #waiting: { readonly items: number; readonly pass: () => void } | undefined;
  #timer: NodeJS.Timeout | undefined;

  /** Runs `pass`, which reads this many items, now or later. It replaces a pass that still waits. */
  run(items: number, pass: () => void): void {
    this.#waiting = { items, pass };
    if (this.#timer !== undefined) return;
    const waitMs = Math.ceil((this.#repay() - unpacedItemsMax) / pacedItemsPerMs);
    if (waitMs <= 0) this.flush();
    else this.#timer = setTimeout(() => this.flush(), waitMs).unref();
  }

  /** Runs the waiting pass now, because its result is needed. Returns whether there was one. */
  flush(): boolean {
    const waiting = this.#waiting;
    if (waiting === undefined) return false;
    this.cancel();
    // Forced passes must not pile up a debt that delays later ones without limit.
    this.#debt = Math.min(this.#repay(), unpacedItemsMax) + waiting.items;
    waiting.pass();
    return true;
  }

  cancel(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#waiting = undefined;
  }

  #repay(): number {
    const now = performance.now();
    // The clock goes back when a user's test installs fake timers.
    const paid = Math.max(0, now - this.#debtAt) * pacedItemsPerMs;
    this.#debtAt = now;
    return (this.#debt = Math.max(0, this.#debt - paid));
  }
}
