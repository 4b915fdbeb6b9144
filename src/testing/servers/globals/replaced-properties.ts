/** Temporarily replaces properties of shared objects. */

interface Replaced {
  readonly target: object;
  readonly key: PropertyKey;
  readonly before: PropertyDescriptor | undefined;
  /** The new value, or its getter. */
  readonly now: unknown;
}

export class ReplacedProperties {
  #replaced: Replaced[] = [];

  /** Whether no other code has replaced any of the properties again. */
  get isIntact(): boolean {
    return this.#replaced.every(({ target, key, now }) =>
      isStill(Object.getOwnPropertyDescriptor(target, key), now),
    );
  }

  replace(target: object, key: string, value: unknown): void {
    const { enumerable } = this.#note(target, key, value);
    const configurable = true;
    Object.defineProperty(target, key, { value, writable: true, configurable, enumerable });
  }

  /** Replaces a method with what `wrapper` makes of it. */
  wrap(target: object, key: string, wrapper: (before: never) => object): void {
    const before = Reflect.get(target, key) as object;
    const method = wrapper(before as never);
    // `promisify` looks for symbols on a function.
    for (const symbol of Object.getOwnPropertySymbols(before)) {
      Reflect.set(method, symbol, Reflect.get(before, symbol));
    }
    this.replace(target, key, method);
  }

  /** Replaces a property with a getter. Use this when different simulated processes must see different values. */
  replaceGetter(target: object, key: PropertyKey, get: () => unknown): void {
    const { enumerable } = this.#note(target, key, get);
    Object.defineProperty(target, key, { get, configurable: true, enumerable });
  }

  /** Passes the reads and writes of a data property on to the object that `owner` returns, if it returns one. */
  redirect(target: object, key: PropertyKey, owner: () => object | undefined): void {
    const before = Object.getOwnPropertyDescriptor(target, key);
    if (before?.writable !== true) return;
    const get = (): unknown => {
      const own = owner();
      return own === undefined ? before.value : Reflect.get(own, key);
    };
    const set = (value: unknown): void => {
      const own = owner();
      if (own === undefined) before.value = value;
      else Reflect.set(own, key, value);
    };
    this.#replaced.push({ target, key, before, now: get });
    Object.defineProperty(target, key, { get, set });
  }

  putBack(): void {
    const replaced = this.#replaced.toReversed();
    this.#replaced = [];
    for (const { target, key, before, now } of replaced) {
      // Skip the property if other code has replaced it again. For example, a test runner may install fake timers.
      if (!isStill(Object.getOwnPropertyDescriptor(target, key), now)) continue;
      if (before === undefined) Reflect.deleteProperty(target, key);
      else Object.defineProperty(target, key, before);
    }
  }

  #note(target: object, key: PropertyKey, now: unknown): { readonly enumerable: boolean } {
    const before = Object.getOwnPropertyDescriptor(target, key);
    this.#replaced.push({ target, key, before, now });
    return { enumerable: before?.enumerable ?? true };
  }
}

function isStill(present: PropertyDescriptor | undefined, now: unknown): boolean {
  return present !== undefined && (present.get === now || present.value === now);
}
