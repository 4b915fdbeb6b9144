/**
 * Protects the strings that msgpackr would alter. It replaces lone surrogates, which stand for invalid UTF-8 in names
 * and tags (`wire/text.ts`), and drops a leading byte order mark. JSON's quoting preserves both.
 */

/** A message in which every string is quoted. */
interface Quoted {
  readonly quoted: unknown;
}

const fragile = /^\uFEFF|\p{Surrogate}/u;

/** Returns the message itself, unless it has such a string. */
export function protectText(message: unknown): unknown {
  if (!hasFragileText(message)) return message;
  return { quoted: mapText(message, JSON.stringify) } satisfies Quoted;
}

/** Reverses {@link protectText}. */
export function restoreText(message: Partial<Quoted>): unknown {
  return message.quoted === undefined ? message : mapText(message.quoted, JSON.parse);
}

function hasFragileText(value: unknown): boolean {
  if (typeof value === 'string') return fragile.test(value);
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return false;
  if (Array.isArray(value)) return value.some(hasFragileText);
  return (value instanceof Map ? [...value] : Object.values(value)).some(hasFragileText);
}

function mapText(value: unknown, convert: (text: string) => string): unknown {
  const map = (item: unknown): unknown => mapText(item, convert);
  if (typeof value === 'string') return convert(value);
  if (Array.isArray(value)) return value.map(map);
  if (value instanceof Map) return new Map([...value].map(([key, item]) => [map(key), map(item)]));
  // Bytes and errors stay as they are.
  if (Object.prototype.toString.call(value) !== '[object Object]') return value;
  return Object.fromEntries(Object.entries(value as object).map(([key, item]) => [key, map(item)]));
}
