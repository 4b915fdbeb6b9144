/** Runs asynchronous steps one after another if they have the same key, and concurrently otherwise. */

export class InOrder {
  /** For each key, a promise that resolves when the last step queued for that key has ended. */
  readonly #tails = new Map<string, Promise<void>>();

  /** Queues an asynchronous step. The step starts at once if no other step with the same key is running. */
  run<T>(key: string, step: () => Promise<T>): Promise<T> {
    const before = this.#tails.get(key);
    const result = before === undefined ? step() : before.then(step);
    const forget = (): void => {
      if (this.#tails.get(key) === tail) this.#tails.delete(key);
    };
    const tail = result.then(forget, forget);
    this.#tails.set(key, tail);
    return result;
  }
}
