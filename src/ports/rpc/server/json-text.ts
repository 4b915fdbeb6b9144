/** The JSON of a streamed value. A command can supply it, if it can do so for less than `JSON.stringify`. */

const writers = new WeakMap<object, () => string>();

/** `write` must return what `JSON.stringify(value)` would. It runs only if the value is sent. */
export function withJsonText<T extends object>(value: T, write: () => string): T {
  writers.set(value, write);
  return value;
}

export function jsonTextOf(value: unknown): string {
  return writers.get(value as object)?.() ?? JSON.stringify(value ?? null);
}
