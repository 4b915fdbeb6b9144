/** The hash by which keys find their owners. Never change it: all releases must get the same numbers. */

/** The initial values and the multipliers of two 32-bit hashes. The first hash uses the constants of FNV-1a. */
const offsets = [0x811c9dc5, 0x9e3779b9] as const;
const primes = [0x01000193, 0x5bd1e995] as const;

/** The number of possible hash values. With more than 52 bits, a double could not hold `hash + 0.5` exactly. */
const range = 2 ** 52;

/**
 * Hashes an array of strings to a number between 0 and 1, with 52 bits of precision. `['a', 'bc']` and `['ab', 'c']`
 * give different results. The algorithm is two FNV-style hashes of the UTF-16 code units, plus murmur3's finaliser.
 */
export function rendezvousHash(texts: readonly string[]): number {
  let [low, high]: [number, number] = [...offsets];
  const feed = (unit: number): void => {
    low = Math.imul(low ^ unit, primes[0]);
    high = Math.imul(high ^ unit, primes[1]);
  };
  for (const text of texts) {
    for (let index = 0; index < text.length; index += 1) feed(text.charCodeAt(index));
    // Mark the end of the string with a value that no UTF-16 code unit can have.
    feed(0x10000);
  }
  const bits = (mixed(high) >>> 12) * 2 ** 32 + mixed(low ^ high);
  // Adding 0.5 keeps the result strictly between 0 and 1.
  return (bits + 0.5) / range;
}

/** The finaliser of murmur3. Flipping one input bit flips about half of the output bits. */
function mixed(hash: number): number {
  let bits = hash ^ (hash >>> 16);
  bits = Math.imul(bits, 0x85ebca6b);
  bits ^= bits >>> 13;
  bits = Math.imul(bits, 0xc2b2ae35);
  return (bits ^ (bits >>> 16)) >>> 0;
}
