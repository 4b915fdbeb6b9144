/** Decodes the bytes of a file. Nothing is guessed: a file without a byte-order mark is UTF-8. */

import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';

/**
 * Decodes UTF-8, or UTF-16 with a byte-order mark, as PowerShell writes it. Removes the mark.
 *
 * @throws TypeError for invalid bytes, if `fatal` is set. Otherwise they become U+FFFD.
 */
export function decodeMarked(bytes: Uint8Array, { fatal = false } = {}): string {
  return new TextDecoder(getBOMEncoding(bytes) ?? 'utf-8', { fatal }).decode(bytes);
}
