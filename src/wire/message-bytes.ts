/**
 * Allocates memory for short-lived messages. Several messages share one block, because V8 takes long to allocate and
 * free an array buffer. The whole block stays in memory while any of its messages is in use. So use this module only
 * for messages that are handled soon or wait in a bounded queue, and never for bytes that reach the user.
 */

import { limits } from './limits.ts';

/** Maximum size of a typed array that V8 stores inside the object itself. Such arrays are cheap to allocate. */
const inPlaceBytesMax = 64;
const blockBytes = limits.messageBlockBytes;

let block = new ArrayBuffer(0);
let taken: number = blockBytes;

/** Returns `length` bytes that are all zero. */
export function messageBytes(length: number): Uint8Array {
  if (length <= inPlaceBytesMax || length > blockBytes / 8) return new Uint8Array(length);
  if (taken + length > blockBytes) {
    block = new ArrayBuffer(blockBytes);
    taken = 0;
  }
  const bytes = new Uint8Array(block, taken, length);
  taken += length;
  return bytes;
}
