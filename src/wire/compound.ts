/** Reads and writes compound messages: up to 255 messages in one packet, with all lengths before all parts. */

import { limits } from './limits.ts';
import { messageTypes } from './message-types.ts';
import { assertSendable, wireErrors } from './wire-error.ts';

/** The header has a type byte and a count, followed by a length of two bytes for each part. */
const headerBytes = 2;
const lengthBytes = 2;

/**
 * Joins encoded messages. Throws a `RangeError` unless there are 1…255 parts of 1…65,535 bytes each: an empty
 * part crashes older Go processes.
 */
export function encodeCompound(parts: readonly Uint8Array[]): Uint8Array {
  assertSendable(
    parts.length > 0 && parts.length <= limits.compoundPartsMax,
    `a compound of ${parts.length} parts`,
  );
  let length = headerBytes + lengthBytes * parts.length;
  for (const part of parts) {
    if (part.length === 0 || part.length > limits.compoundPartBytesMax) {
      assertSendable(false, `a part of ${part.length} bytes`);
    }
    length += part.length;
  }
  const bytes = new Uint8Array(length);
  bytes[0] = messageTypes.compound;
  bytes[1] = parts.length;
  let lengthAt = headerBytes;
  let at = headerBytes + lengthBytes * parts.length;
  for (const part of parts) {
    bytes[lengthAt] = part.length >>> 8;
    bytes[lengthAt + 1] = part.length;
    lengthAt += lengthBytes;
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}

/**
 * Calls `part` for each complete part of the compound message in `bytes[start, end)`, which includes the type byte.
 * Returns the number of parts that a truncated packet has lost. Throws a `WireError` if the list of lengths is
 * truncated.
 */
export function readCompound(
  bytes: Uint8Array,
  range: { readonly start: number; readonly end: number },
  part: (start: number, end: number) => void,
): number {
  const { start, end } = range;
  if (start + headerBytes > end) throw wireErrors.truncated;
  const count = bytes[start + 1] as number;
  let at = start + headerBytes + lengthBytes * count;
  if (at > end) throw wireErrors.truncated;
  for (let index = 0; index < count; index += 1) {
    const lengthAt = start + headerBytes + lengthBytes * index;
    const next = at + (((bytes[lengthAt] as number) << 8) | (bytes[lengthAt + 1] as number));
    if (next > end) return count - index;
    part(at, next);
    at = next;
  }
  return 0;
}
