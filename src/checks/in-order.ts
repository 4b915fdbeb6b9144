/** Runs steps with the same key one after the other, and those with different keys side by side. */

export class InOrder {
  /** For each key, a promise that resolves when its last step has ended. */
  readonly #tails = new Map<string, Promise<void>>();

  /** Runs the step at once if no other step of this key is under way. */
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
