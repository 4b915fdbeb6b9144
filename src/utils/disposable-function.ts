/** Lets a function that undoes a call work with `using`. */

/** Undoes the call that returned it. Call it yourself, or let `using` call it at the end of the block. */
export interface DisposableFunction extends Disposable {
  (): void;
}

/** Wraps `stop`, which stays unchanged, because other callers may hold it too. */
export function disposableFunction(stop: () => void): DisposableFunction {
  return Object.assign(() => stop(), { [Symbol.dispose]: () => stop() });
}
