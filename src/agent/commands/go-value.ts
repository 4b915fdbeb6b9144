/** Formats values like Go's `%#v`. `serf monitor` prints this format, and existing programs parse that output. */

/** The values that Serf's Go client produces when it decodes data of an unknown type. */
export type GoValue =
  | string
  | boolean
  | number
  | bigint
  | Uint8Array
  | readonly GoValue[]
  | ReadonlyMap<string, GoValue>;

/**
 * Formats a value like Go's `%#v`. Set `isInner` for a value inside an array or map. In that position, Go prints the
 * type of a byte array as `[]uint8` instead of `[]byte`.
 */
export function goValue(value: GoValue, isInner = false): string {
  if (typeof value === 'string') return goQuoted(value);
  if (typeof value === 'boolean') return String(value);
  if (typeof value === 'number' || typeof value === 'bigint') return goNumber(value);
  if (value instanceof Uint8Array) return goBytes(value, isInner);
  if (value instanceof Map) {
    const entries = Array.from(
      value as ReadonlyMap<string, GoValue>, // `instanceof` loses the type of the entries.
      ([key, item]) => `${goQuoted(key)}:${goValue(item, true)}`,
    );
    return `map[interface {}]interface {}{${entries.join(', ')}}`;
  }
  const items = value as readonly GoValue[]; // All other types are handled above.
  return `[]interface {}{${items.map((item) => goValue(item, true)).join(', ')}}`;
}

/**
 * Formats a number as Serf's Go client prints it: decimal below 128, hexadecimal from 128 up. Go decodes the larger
 * numbers as unsigned integers, and `%#v` prints unsigned integers in hexadecimal.
 */
function goNumber(value: number | bigint): string {
  return value < 128 ? String(value) : `0x${value.toString(16)}`;
}

/** Formats bytes as Go does. Serf sends an empty payload as nil, so an empty array is printed as `<nil>`. */
function goBytes(bytes: Uint8Array, isInner: boolean): string {
  if (bytes.length === 0) return '<nil>';
  const digits = Array.from(bytes, (byte) => `0x${byte.toString(16)}`);
  return `${isInner ? '[]uint8' : '[]byte'}{${digits.join(', ')}}`;
}

/** Quotes text like Go's `strconv.Quote`. */
function goQuoted(text: string): string {
  const characters = Array.from(text, (character) => {
    const named = escapes.get(character);
    if (named !== undefined) return named;
    if (/^[ \p{L}\p{M}\p{N}\p{P}\p{S}]$/u.test(character)) return character;
    const point = character.codePointAt(0) ?? 0;
    // Folkmoot decodes each byte of invalid UTF-8 as a lone surrogate. Print the original byte instead.
    if (point >= 0xdc80 && point <= 0xdcff) return `\\x${hex(point & 0xff, 2)}`;
    if (point < 0x20 || point === 0x7f) return `\\x${hex(point, 2)}`;
    return point < 0x1_0000 ? `\\u${hex(point, 4)}` : `\\U${hex(point, 8)}`;
  });
  return `"${characters.join('')}"`;
}

function hex(value: number, digits: number): string {
  return value.toString(16).padStart(digits, '0');
}

const escapes: ReadonlyMap<string, string> = new Map([
  ['"', String.raw`\"`],
  ['\\', String.raw`\\`],
  ['\u0007', String.raw`\a`],
  ['\b', String.raw`\b`],
  ['\f', String.raw`\f`],
  ['\n', String.raw`\n`],
  ['\r', String.raw`\r`],
  ['\t', String.raw`\t`],
  ['\v', String.raw`\v`],
]);
