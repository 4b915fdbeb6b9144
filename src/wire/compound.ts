/** Reads and writes compound messages, which pack up to 255 messages into one packet. */

import { limits } from './limits.ts';
import { messageBytes } from './message-bytes.ts';
import { messageTypes } from './message-types.ts';
import { assertSendable, wireErrors } from './wire-error.ts';

/** The size of a compound message's header: a type byte and a count byte. The parts' lengths are not included. */
const headerBytes = 2;
const lengthBytes = 2;

/**
 * Joins encoded messages into a compound message. There must be 1 to 255 parts, and each part must have 1 to 65,535
 * bytes. Otherwise the function throws a `RangeError`. An empty part would crash older Serf agents.
 */
export function encodeCompound(parts: readonly Uint8Array[]): Uint8Array {
  if (parts.length === 0 || parts.length > limits.compoundPartsMax) {
    assertSendable(false, `a compound of ${parts.length} parts`);
  }
  let at = headerBytes + lengthBytes * parts.length;
  const bytes = messageBytes(parts.reduce((sum, part) => sum + part.length, at));
  bytes[0] = messageTypes.compound;
  bytes[1] = parts.length;
  for (let index = 0; index < parts.length; index += 1) {
    const part = parts[index] as Uint8Array;
    const { length } = part;
    if (length === 0 || length > limits.compoundPartBytesMax) {
      assertSendable(false, `a part of ${length} bytes`);
    }
    const lengthAt = headerBytes + lengthBytes * index;
    bytes[lengthAt] = length >>> 8;
    bytes[lengthAt + 1] = length;
    bytes.set(part, at);
    at += length;
  }
  return bytes;
}

/**
 * Reads the compound message in `bytes[start, end)`. The range begins with the type byte. Calls `part` for each
 * complete part, and returns the number of incomplete parts. Throws a `WireError` if the header is incomplete.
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
