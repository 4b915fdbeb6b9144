/** Makes buffers that may be kept for long. */

import { Buffer } from 'node:buffer';

/**
 * Returns the bytes, or the text in UTF-8, in a buffer that shares its memory with nothing else. Node.js cuts small
 * buffers from slabs of 64 KiB, and one that is kept would keep its whole slab alive.
 */
export function unpooled(content: Buffer | string): Buffer {
  const bytes = typeof content === 'string' ? Buffer.from(content) : content;
  if (bytes.length === bytes.buffer.byteLength) return bytes;
  const copy = Buffer.allocUnsafeSlow(bytes.length);
  copy.set(bytes);
  return copy;
}
