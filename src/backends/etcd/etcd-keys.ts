/** Encodes keys, ranges and operations for etcd's HTTP gateway. */

export interface Range {
  readonly key: string;
  readonly range_end: string;
}

/**
 * Returns the key range from the first key with the prefix `first` to the last key with the prefix `last`.
 * etcd excludes `range_end`, so the final `/` of `last` is replaced by the next ASCII character, `0`.
 */
export function rangeOf(first: string, last = first): Range {
  return { key: base64(first), range_end: base64(`${last.slice(0, -1)}0`) };
}

/** Returns the smallest key that is greater than `key`. Both keys are base64. */
export function after(key: string): string {
  return Buffer.concat([Buffer.from(key, 'base64'), Buffer.of(0)]).toString('base64');
}

export function putOf(key: string, value: string, lease: string): object {
  return { request_put: { key: base64(key), value: base64(value), lease } };
}

export function deletionOf(key: string): object {
  return { request_delete_range: { key: base64(key) } };
}

export function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}

export function textOf(encoded: string): string {
  return Buffer.from(encoded, 'base64').toString();
}
