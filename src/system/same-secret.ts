/** Compares auth keys and tokens. */

import { createHash, timingSafeEqual } from 'node:crypto';

/** Compares in constant time, so the timing reveals neither where the strings differ nor the secret's length. */
export function isSameSecret(given: string, secret: string): boolean {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(given), digest(secret));
}
