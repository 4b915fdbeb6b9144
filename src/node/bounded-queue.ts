/** A bounded queue between a producer and a consumer that iterates asynchronously. */

/** An async iterator for a single consumer. All iterators of a queue share the same items. */
export class BoundedQueue<T> implements AsyncIterableIterator<T> {
  readonly #itemsMax: number;
  readonly #abandoned: () => void;
  #items: T[] = [];
  #taken = 0;
  readonly #waiting: {
    resolve(result: IteratorResult<T, undefined>): void;
    reject(error: unknown): void;
  }[] = [];
  #end: { readonly error: unknown; readonly failed: boolean } | undefined;

  /** `abandoned` is called when the consumer stops before the end, for example by `break`. */
  constructor(itemsMax: number, abandoned: () => void) {
    this.#itemsMax = itemsMax;
    this.#abandoned = abandoned;
  }

  /** Adds an item. Returns `false` if the queue is full and drops the item. After the end, it ignores items. */
  push(item: T): boolean {
    if (this.#end !== undefined) return true;
    const waiting = this.#waiting.shift();
    if (waiting !== undefined) {
      waiting.resolve({ done: false, value: item });
      return true;
    }
    if (this.#items.length - this.#taken >= this.#itemsMax) return false;
    this.#items.push(item);
    return true;
  }

  /** Ends the queue. The items in it can still be taken. */
  end(): void {
    this.#finish({ error: undefined, failed: false });
  }

  /** Ends the queue with an error, which the consumer gets after the items in the queue. */
  fail(error: unknown): void {
    this.#finish({ error, failed: true });
  }

  /** As {@link fail}, but discards the items in the queue. */
  abort(error: unknown): void {
    this.#items = [];
    this.#taken = 0;
    this.fail(error);
  }

  async next(): Promise<IteratorResult<T, undefined>> {
    if (this.#taken < this.#items.length) return { done: false, value: this.#take() };
    if (this.#end === undefined) {
      return new Promise((resolve, reject) => {
        this.#waiting.push({ resolve, reject });
      });
    }
    const { failed, error } = this.#end;
    this.#end = { failed: false, error: undefined };
    if (failed) throw error;
    return { done: true, value: undefined };
  }

  async return(): Promise<IteratorResult<T, undefined>> {
    const isEarly = this.#end === undefined;
    this.#items = [];
    this.#taken = 0;
    this.#finish({ error: undefined, failed: false });
    if (isEarly) this.#abandoned();
    return { done: true, value: undefined };
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /**
   * Compacts the array only when half of it has been taken, so that taking an item has a constant cost on
   * average.
   */
  #take(): T {
    const item = this.#items[this.#taken] as T; // The caller checked that there is an item.
    this.#taken += 1;
    if (this.#taken * 2 >= this.#items.length) {
      this.#items = this.#items.slice(this.#taken);
      this.#taken = 0;
    }
    return item;
  }

  #finish(end: { readonly error: unknown; readonly failed: boolean }): void {
    if (this.#end !== undefined) return;
    this.#end = end;
    const [first, ...others] = this.#waiting.splice(0);
    if (first === undefined) return;
    if (end.failed) {
      this.#end = { error: undefined, failed: false };
      first.reject(end.error);
    } else first.resolve({ done: true, value: undefined });
    for (const other of others) other.resolve({ done: true, value: undefined });
  }
}
