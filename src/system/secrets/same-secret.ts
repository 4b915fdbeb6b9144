/** Compares auth keys and tokens. */

import { createHash, timingSafeEqual } from 'node:crypto';

/** Compares in constant time. The timing does not reveal the secret's length or the position of a difference. */
export function isSameSecret(given: string, secret: string): boolean {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(given), digest(secret));
}
