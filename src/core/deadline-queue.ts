/** A queue of timers, in the order of their deadlines. */

/**
 * A binary heap, ordered by deadline and then by insertion order. Timers are never cancelled. Instead, the handler of a
 * timer checks whether the timer is stale.
 */
export class DeadlineQueue<T> {
  // The heap uses three parallel arrays, to avoid allocating an object for each timer. The saving matters when many
  // nodes fail at once, because thousands of timers are then set.
  readonly #deadlines: number[] = [];
  readonly #orders: number[] = [];
  readonly #timers: T[] = [];
  #armed = 0;

  get size(): number {
    return this.#timers.length;
  }

  /** The earliest deadline, `Infinity` when empty. */
  get next(): number {
    return this.#deadlines[0] ?? Infinity;
  }

  /** The second earliest deadline, `Infinity` if there is none. */
  get afterNext(): number {
    return Math.min(this.#deadlines[1] ?? Infinity, this.#deadlines[2] ?? Infinity);
  }

  /** The timer with the earliest deadline. */
  get first(): T | undefined {
    return this.#timers[0];
  }

  arm(at: number, timer: T): void {
    this.#deadlines.push(at);
    this.#orders.push(this.#armed);
    this.#timers.push(timer);
    this.#armed += 1;
    this.#rise(this.size - 1);
  }

  /** Removes and returns the earliest timer if it is due at `now`. Otherwise returns `undefined`. */
  takeDue(now: number): T | undefined {
    if (this.size === 0 || this.next > now) return undefined;
    this.#swap(0, this.size - 1);
    this.#deadlines.pop();
    this.#orders.pop();
    const timer = this.#timers.pop();
    this.#sink(0);
    return timer;
  }

  #rise(from: number): void {
    let index = from;
    while (index > 0) {
      const parent = (index - 1) >> 1;
      if (!this.#isBefore(index, parent)) return;
      this.#swap(index, parent);
      index = parent;
    }
  }

  #sink(from: number): void {
    let index = from;
    for (;;) {
      const left = 2 * index + 1;
      if (left >= this.size) return;
      const right = left + 1;
      const child = right < this.size && this.#isBefore(right, left) ? right : left;
      if (!this.#isBefore(child, index)) return;
      this.#swap(child, index);
      index = child;
    }
  }

  #isBefore(a: number, b: number): boolean {
    const one = this.#deadlines[a] as number;
    const other = this.#deadlines[b] as number;
    return one === other ? (this.#orders[a] as number) < (this.#orders[b] as number) : one < other;
  }

  /**
   * Swaps two entries in each of the three arrays. The code is repeated on purpose. A shared helper function would make
   * V8 allocate memory for each swapped deadline.
   */
  #swap(a: number, b: number): void {
    const at = this.#deadlines[a] as number;
    this.#deadlines[a] = this.#deadlines[b] as number;
    this.#deadlines[b] = at;
    const order = this.#orders[a] as number;
    this.#orders[a] = this.#orders[b] as number;
    this.#orders[b] = order;
    const timer = this.#timers[a] as T;
    this.#timers[a] = this.#timers[b] as T;
    this.#timers[b] = timer;
  }
}
