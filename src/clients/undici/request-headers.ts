/** Copies the options of a request, and reads and extends its headers in all the forms that undici accepts. */

import type { Dispatcher } from 'undici';

type Options = Dispatcher.DispatchOptions;
type Headers = Options['headers'];

/**
 * Copies the options of a request, so that every attempt sends the same request. The caller may change its objects
 * after `dispatch`, and an iterator of headers can be read only once. The copy has its headers in an object or in a
 * flat array. The other functions in this file expect these two forms. Invalid headers stay invalid, for undici to
 * refuse.
 */
export function snapshotOf(request: Options): Options {
  // Each attempt copies the snapshot and sets these two fields. V8 is slow to add fields to such a copy.
  const options: Options = Object.assign({ headers: null, servername: null }, request);
  const { headers, query } = request;
  if (typeof headers === 'object' && headers !== null) options.headers = copyOf(headers);
  if (typeof query === 'object' && query !== null) options.query = copyOfRecord(query);
  return options;
}

/** Returns the first value of a header. `name` must be in lower case. */
export function headerOf(headers: Headers, name: string): string | undefined {
  const lines = linesOf(headers);
  for (let at = 0; at < lines.length; at += 2) {
    const value = lines[at + 1];
    if (value === undefined || !isNamed(lines[at], name)) continue;
    const first = (Array.isArray(value) ? value[0] : value) as string | number | null;
    return String(first ?? '');
  }
  return undefined;
}

/** Adds a `host` header, unless the request already has that header. */
export function withHost(headers: Headers, host: string): NonNullable<Headers> {
  if (headers === undefined || headers === null) return { host };
  if (typeof headers !== 'object' || headerOf(headers, 'host') !== undefined) return headers;
  return Array.isArray(headers) ? ['host', host, ...headers] : Object.assign({}, headers, { host });
}

/** Sets a header, replacing any existing value. `name` must be in lower case. */
export function withHeader(headers: Headers, name: string, value: string): string[] {
  const others = linesOf(headers).filter((_, at, lines) => !isNamed(lines[at - (at % 2)], name));
  return [...(others as string[]), name, value];
}

function copyOf(headers: NonNullable<Headers>): NonNullable<Headers> {
  if (Array.isArray(headers)) return headers.map(copyOfValue);
  if (!(Symbol.iterator in headers)) return copyOfRecord(headers);
  const pairs = [...headers];
  // Undici refuses an array of odd length with the same error code as an iterable of anything but pairs.
  if (pairs.some((pair) => !Array.isArray(pair) || pair.length !== 2)) return [''];
  return pairs.flatMap(([name, value]) => [name, copyOfValue(value)]) as string[];
}

function copyOfRecord<Value>(record: Readonly<Record<string, Value>>): Record<string, Value> {
  const copy = { ...record };
  for (const key of Object.keys(copy)) copy[key] = copyOfValue(copy[key] as Value);
  return copy;
}

function copyOfValue<Value>(value: Value): Value {
  return Array.isArray(value) ? (value.slice() as Value) : value;
}

/** Returns names and values in turn. */
function linesOf(headers: Headers): readonly unknown[] {
  if (Array.isArray(headers)) return headers;
  const lines: unknown[] = [];
  for (const [name, value] of Object.entries(headers ?? {})) lines.push(name, value);
  return lines;
}

function isNamed(key: unknown, name: string): boolean {
  return typeof key === 'string' && key.length === name.length && key.toLowerCase() === name;
}
