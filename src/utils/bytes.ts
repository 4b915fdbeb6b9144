/** Compares, joins and stores byte strings. */

/** Whether two byte strings are equal. `null` counts as empty. */
export function sameBytes(a: Uint8Array | null, b: Uint8Array | null): boolean {
  if (a === b) return true;
  if (a === null || b === null) return (a ?? b)?.length === 0;
  const { length } = a;
  if (length !== b.length) return false;
  for (let index = 0; index < length; index += 1) {
    if (a[index] !== b[index]) return false;
  }
  return true;
}

/** Copies `parts` into `target`, one after another from the index `start`. Returns `target`. */
export function joinInto<T extends Uint8Array>(
  target: T,
  parts: readonly Uint8Array[],
  start = 0,
): T {
  let at = start;
  for (const part of parts) {
    target.set(part, at);
    at += part.length;
  }
  return target;
}

/** Maximum number of arguments of one `fromCharCode` call. Too many would overflow the stack. */
const codesMax = 4_096;

/**
 * Returns a string with one character for each byte. It suits small values that are kept in great numbers, because a
 * `Uint8Array` takes 200 to 400 bytes beside its content.
 */
export function binaryText(bytes: Uint8Array): string {
  if (bytes.length <= codesMax) return Reflect.apply(String.fromCharCode, String, bytes) as string;
  let text = '';
  for (let at = 0; at < bytes.length; at += codesMax)
    text += binaryText(bytes.subarray(at, at + codesMax));
  return text;
}

/** The inverse of {@link binaryText}. */
export function bytesOfBinary(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let at = 0; at < text.length; at += 1) bytes[at] = text.charCodeAt(at);
  return bytes;
}

export const noBytes: Uint8Array = new Uint8Array(0);
