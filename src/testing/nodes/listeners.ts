/** A set of listeners for one kind of value. */

export class Listeners<T> {
  readonly #listeners = new Set<(value: T) => void>();

  /** Calls `listener` with every future value. Returns a function that unsubscribes. */
  listen(listener: (value: T) => void): () => void {
    this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
    };
  }

  notify(value: T): void {
    for (const listener of this.#listeners) listener(value);
  }
}
