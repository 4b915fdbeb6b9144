/** Reads and extends request headers in all the forms that undici accepts. */

import type { Dispatcher } from 'undici';

type Headers = Dispatcher.DispatchOptions['headers'];

/** Returns the first value of a header. `name` must be in lower case. */
export function headerOf(headers: Headers, name: string): string | undefined {
  for (const [key, value] of pairsOf(headers)) {
    if (key.toLowerCase() === name) return typeof value === 'string' ? value : value?.[0];
  }
  return undefined;
}

/** Adds a `host` header, unless the request already has that header. */
export function withHost(headers: Headers, host: string): NonNullable<Headers> {
  if (headers === undefined || headers === null) return { host };
  if (headerOf(headers, 'host') !== undefined) return headers;
  if (Array.isArray(headers)) return ['host', host, ...headers];
  if (isIterable(headers)) return new Map([['host', host], ...headers]);
  return { host, ...headers };
}

/** Sets a header, replacing any existing value. `name` must be in lower case. */
export function withHeader(headers: Headers, name: string, value: string): string[] {
  const others = [...pairsOf(headers)].filter(([key]) => key.toLowerCase() !== name);
  const lines = others.flatMap(([key, values = []]) =>
    [values].flat().flatMap((one) => [key, one]),
  );
  return [...lines, name, value];
}

function* pairsOf(
  headers: Headers,
): Iterable<readonly [string, string | readonly string[] | undefined]> {
  if (headers === undefined || headers === null) return;
  if (Array.isArray(headers)) {
    for (let at = 0; at + 1 < headers.length; at += 2) {
      yield [headers[at] ?? '', headers[at + 1]];
    }
  } else if (isIterable(headers)) {
    yield* headers;
  } else {
    yield* Object.entries(headers);
  }
}

function isIterable(
  headers: NonNullable<Headers>,
): headers is Iterable<[string, string | string[] | undefined]> {
  return Symbol.iterator in headers;
}
