/**
 * Writes JSON exactly as Go's encoder does with an indent of two spaces. Escapes `<`, `>` and `&`, and replaces invalid
 * UTF-8. Writes the keys in the given order, as Go does for the fields of a struct.
 */

import { isUtf8 } from 'node:buffer';

import { unicodeEscape } from './printable.ts';

export type GoJson =
  string | number | boolean | null | Uint8Array | readonly GoJson[] | ReadonlyMap<string, GoJson>;

/** Formats a value as JSON, with no final newline. To match Go's output, the caller must sort the keys of each map. */
export function goJson(value: GoJson, indent = ''): string {
  const inner = `${indent}  `;
  if (typeof value === 'string') return quoted(value);
  if (value instanceof Uint8Array) return quotedBytes(value);
  if (value === null || typeof value !== 'object') return String(value);
  if (value instanceof Map) {
    const entries = Array.from(
      value as ReadonlyMap<string, GoJson>, // `instanceof` loses the type of the entries.
      ([key, item]) => `${inner}${quoted(key)}: ${goJson(item, inner)}`,
    );
    return entries.length === 0 ? '{}' : `{\n${entries.join(',\n')}\n${indent}}`;
  }
  const items = Array.from(
    value as readonly GoJson[], // All other types are handled above.
    (item) => inner + goJson(item, inner),
  );
  return items.length === 0 ? '[]' : `[\n${items.join(',\n')}\n${indent}]`;
}

/** Returns a map whose keys are sorted in byte order. */
export function sorted<T>(entries: Iterable<readonly [string, T]>): Map<string, T> {
  return new Map(Array.from(entries).sort(([a], [b]) => byBytes(a, b)));
}

/** Compares strings byte by byte, as Go does. JavaScript's own comparison uses UTF-16 code units instead. */
export function byBytes(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b));
}

function quoted(text: string): string {
  return JSON.stringify(text).replaceAll(/[<>&\u2028\u2029]/g, unicodeEscape);
}

/** Formats bytes as a JSON string. Each byte of invalid UTF-8 becomes `\ufffd`. */
function quotedBytes(bytes: Uint8Array): string {
  const decoded = (part: Uint8Array): string => quoted(Buffer.from(part).toString());
  if (isUtf8(bytes)) return decoded(bytes);
  let text = '';
  for (let at = 0; at < bytes.length;) {
    const character = [1, 2, 3, 4]
      .map((size) => bytes.subarray(at, at + size))
      .find((part) => isUtf8(part));
    text += character === undefined ? '\\ufffd' : decoded(character).slice(1, -1);
    at += character?.length ?? 1;
  }
  return `"${text}"`;
}
