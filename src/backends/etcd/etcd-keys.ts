/** Keys, ranges and operations as etcd's HTTP API takes them. */

export interface Range {
  readonly key: string;
  readonly range_end: string;
}

/** All keys from one prefix to another, with those that have it. Both end with a slash, after which `0` sorts. */
export function rangeOf(first: string, last = first): Range {
  return { key: base64(first), range_end: base64(`${last.slice(0, -1)}0`) };
}

/** The smallest key after this one, both in base64. */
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
