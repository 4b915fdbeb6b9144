/** Maps keys to instances by weighted rendezvous hashing (highest random weight, Thaler and Ravishankar 1998). */

import type { ServiceInstance } from './api.ts';

/** The initial values and the multipliers of two 32-bit hashes. The first hash uses the constants of FNV-1a. */
const offsets = [0x811c9dc5, 0x9e3779b9] as const;
const primes = [0x01000193, 0x5bd1e995] as const;

/** The number of possible hash values. With more, a double could not represent `hash + 0.5` exactly. */
const range = 2 ** 52;

/**
 * Orders instances by their score for `key`, best first. Instances of weight 0 come last. Each score is independent of
 * the other instances, so adding or removing an instance moves as few keys as possible.
 *
 * Never change the hash: nodes with different versions of Folkmoot must get the same order.
 */
export function byRendezvous<T extends Pick<ServiceInstance, 'node' | 'id' | 'weight'>>(
  instances: readonly T[],
  key: string,
): readonly T[] {
  return instances
    .map((instance) => ({ instance, score: score(instance, key) }))
    .sort((a, b) => (a.score === b.score ? 0 : b.score - a.score))
    .map(({ instance }) => instance);
}

/**
 * The score of an instance for a key: its weight, divided by an exponentially distributed value. This gives each
 * instance a share of the keys in proportion to its weight. An instance of weight 0 gets a negative score, so it is
 * last.
 */
function score({ node, id, weight }: Pick<ServiceInstance, 'node' | 'id' | 'weight'>, key: string) {
  const share = rendezvousHash([key, node, id]);
  return weight > 0 ? weight / -Math.log(share) : share - 1;
}

/**
 * Hashes an array of strings to a 52-bit number between 0 and 1. `['a', 'bc']` and `['ab', 'c']` give different
 * results. It combines two FNV-style hashes of the UTF-16 code units, and applies murmur3's finaliser.
 */
export function rendezvousHash(texts: readonly string[]): number {
  let [low, high]: [number, number] = [...offsets];
  const feed = (unit: number): void => {
    low = Math.imul(low ^ unit, primes[0]);
    high = Math.imul(high ^ unit, primes[1]);
  };
  for (const text of texts) {
    for (let index = 0; index < text.length; index += 1) feed(text.charCodeAt(index));
    // Marks the end of a string. No code unit has this value.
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
