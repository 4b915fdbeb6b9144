/**
 * A digest (a short summary) of the service catalogue. Nodes compare digests to find differences. Each member that
 * offers services belongs to one of 16 buckets. A bucket holds the XOR of the hashes of its members' versions, so it is
 * cheap to update. The digest detects accidental differences, but is not secure against an attacker.
 */

import type { CatalogueVersion } from './order.ts';

export const bucketCount = 16;

const laneBytes = 4;
const lanes = 2;

/** The size of a digest in bytes. A digest has one hash for each bucket. */
export const digestBytes = bucketCount * lanes * laneBytes;

/** The cached hash of a member's name. */
export interface OwnerKey {
  readonly bucket: number;
  readonly low: number;
  readonly high: number;
}

const lowSeed = 0x811c9dc5;
const highSeed = 0x9747b28c;
const wordRange = 2 ** 32;

/** Hashes a member's name into two 32-bit words, `low` and `high`. `low` also selects the member's bucket. */
export function ownerKey(owner: string): OwnerKey {
  let low = lowSeed;
  let high = highSeed;
  for (let index = 0; index < owner.length; index += 1) {
    const unit = owner.charCodeAt(index);
    low = mix(low, unit);
    high = mix(high, unit);
  }
  low = avalanche(low);
  return { bucket: low & (bucketCount - 1), low, high: avalanche(high) };
}

export class BucketDigest {
  readonly #words = new Uint32Array(bucketCount * lanes);
  #bytes: Uint8Array | undefined;

  /** XORs a member's version into the digest. A second identical call undoes the first. Version 0 has no effect. */
  toggle({ bucket, low, high }: OwnerKey, known: CatalogueVersion): void {
    if (known.version === 0) return;
    this.#bytes = undefined;
    const at = bucket * lanes;
    this.#words[at] = (this.#words[at] as number) ^ versionHash(low, known);
    this.#words[at + 1] = (this.#words[at + 1] as number) ^ versionHash(high, known);
  }

  /** Returns the bucket hashes in wire format: big-endian, low word first. Callers must not modify the result. */
  toBytes(): Uint8Array {
    if (this.#bytes !== undefined) return this.#bytes;
    const bytes = new Uint8Array(digestBytes);
    const view = new DataView(bytes.buffer);
    for (const [index, word] of this.#words.entries()) view.setUint32(index * laneBytes, word);
    this.#bytes = bytes;
    return bytes;
  }

  /** The buckets in which another digest differs from this one. */
  differing(hashes: Uint8Array): ReadonlySet<number> {
    const own = this.toBytes();
    const buckets = new Set<number>();
    for (let index = 0; index < digestBytes; index += 1) {
      if (own[index] !== hashes[index]) buckets.add(Math.floor(index / (lanes * laneBytes)));
    }
    return buckets;
  }
}

function versionHash(seed: number, { epoch, version }: CatalogueVersion): number {
  let hash = mix(seed, Math.floor(epoch / wordRange));
  hash = mix(hash, epoch % wordRange);
  hash = mix(hash, Math.floor(version / wordRange));
  hash = mix(hash, version % wordRange);
  return avalanche(hash);
}

/** Mixes one word into a 32-bit hash (a round of MurmurHash3). */
function mix(lane: number, word: number): number {
  let part = Math.imul(word, 0xcc9e2d51);
  part = Math.imul((part << 15) | (part >>> 17), 0x1b873593);
  const joined = lane ^ part;
  return (Math.imul((joined << 13) | (joined >>> 19), 5) + 0xe6546b64) | 0;
}

/** Mixes every bit of a 32-bit hash into all other bits (the final step of MurmurHash3). */
function avalanche(lane: number): number {
  let hash = lane ^ (lane >>> 16);
  hash = Math.imul(hash, 0x85ebca6b);
  hash ^= hash >>> 13;
  hash = Math.imul(hash, 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
