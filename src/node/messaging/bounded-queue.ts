/** A bounded queue. A producer pushes items, and a consumer reads them with `for await`. */

import { Deferred } from '../../utils/deferred.ts';

/** An async iterator that is meant for one consumer. Two consumers would each get only a part of the items. */
export class BoundedQueue<T> implements AsyncIterableIterator<T> {
  readonly #itemsMax: number;
  readonly #abandoned: () => void;
  #items: T[] = [];
  #taken = 0;
  readonly #waiting: Deferred<IteratorResult<T, undefined>>[] = [];
  #hasEnded = false;
  /** The error to throw to the consumer, if it has not been thrown yet. */
  #failure: { readonly error: unknown } | undefined;

  /** Creates the queue. `abandoned` is called when the consumer stops before the end, for example by `break`. */
  constructor(itemsMax: number, abandoned: () => void) {
    this.#itemsMax = itemsMax;
    this.#abandoned = abandoned;
  }

  /** Adds an item. If the queue is full, drops the item and returns `false`. After `end`, the call does nothing. */
  push(item: T): boolean {
    if (this.#hasEnded) return true;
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
    this.#hasEnded = true;
    for (const waiting of this.#waiting.splice(0))
      waiting.resolve({ done: true, value: undefined });
  }

  /** Ends the queue with an error. The consumer gets the remaining items first, and then the error. */
  fail(error: unknown): void {
    if (this.#hasEnded) return;
    const waiting = this.#waiting.shift();
    if (waiting === undefined) this.#failure = { error };
    else waiting.reject(error);
    this.end();
  }

  /** As {@link fail}, but discards the items in the queue. */
  abort(error: unknown): void {
    this.#items = [];
    this.#taken = 0;
    this.fail(error);
  }

  async next(): Promise<IteratorResult<T, undefined>> {
    if (this.#taken < this.#items.length) return { done: false, value: this.#take() };
    if (!this.#hasEnded) {
      const waiting = new Deferred<IteratorResult<T, undefined>>();
      this.#waiting.push(waiting);
      return waiting.promise;
    }
    const failure = this.#failure;
    this.#failure = undefined;
    if (failure !== undefined) throw failure.error;
    return { done: true, value: undefined };
  }

  async return(): Promise<IteratorResult<T, undefined>> {
    const isEarly = !this.#hasEnded;
    this.#items = [];
    this.#taken = 0;
    this.end();
    if (isEarly) this.#abandoned();
    return { done: true, value: undefined };
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** Takes the next item. Taken items are removed from the array in bulk, which keeps the average cost at O(1). */
  #take(): T {
    const item = this.#items[this.#taken] as T; // The caller checked that there is an item.
    this.#taken += 1;
    if (this.#taken * 2 >= this.#items.length) {
      this.#items = this.#items.slice(this.#taken);
      this.#taken = 0;
    }
    return item;
  }
}
