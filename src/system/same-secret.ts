/** Compares auth keys and tokens. */

/** Compares in constant time. The timing does not reveal the secret's length or the position of a difference. */
export function isSameSecret(given: string, secret: string): boolean {
  const { createHash, timingSafeEqual } = process.getBuiltinModule('node:crypto');
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(given), digest(secret));
}
