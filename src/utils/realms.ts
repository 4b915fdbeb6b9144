/**
 * Recognises built-in objects of any realm. Jest runs a program in a `vm` context with its own classes, so `instanceof`
 * fails there for all that Node.js makes, such as system errors and the messages of a thread.
 */

function classOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1);
}

export function isError(value: unknown): value is Error {
  return value instanceof Error || ['Error', 'DOMException'].includes(classOf(value));
}

export function isAggregateError(value: unknown): value is AggregateError {
  return isError(value) && 'errors' in value && Array.isArray(value.errors);
}

export function isBytes(value: unknown): value is Uint8Array {
  return value instanceof Uint8Array || classOf(value) === 'Uint8Array';
}

export function isMap(value: unknown): value is ReadonlyMap<unknown, unknown> {
  return value instanceof Map || classOf(value) === 'Map';
}

export function isSet(value: unknown): value is ReadonlySet<unknown> {
  return value instanceof Set || classOf(value) === 'Set';
}

export function isPromise(value: unknown): value is Promise<unknown> {
  return classOf(value) === 'Promise';
}

export function isDate(value: unknown): value is Date {
  return classOf(value) === 'Date';
}
