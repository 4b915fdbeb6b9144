/** A promise that is settled from outside. Unlike that of `Promise.withResolvers`, it may reject unobserved. */

export class Deferred<T = void> {
  resolve!: (value: T) => void;
  reject!: (error: unknown) => void;
  readonly promise = new Promise<T>((resolve, reject) => {
    this.resolve = resolve;
    this.reject = reject;
  });

  constructor() {
    // Awaiting the promise is optional, so a rejection must not count as unhandled.
    this.promise.catch(() => undefined);
  }
}
