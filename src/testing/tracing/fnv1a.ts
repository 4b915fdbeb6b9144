/** Computes the 64-bit FNV-1a hash (Fowler, Noll, Vo) incrementally. It is used to compare simulation traces. */

const prime = 0x1b3;

export class Fnv1a64 {
  #high = 0xcbf29ce4;
  #low = 0x84222325;

  /** Hashes the low eight bits of each UTF-16 code unit of `text`. For ASCII text, no bits are lost. */
  update(text: string): void {
    let high = this.#high | 0;
    let low = this.#low | 0;
    for (let index = 0; index < text.length; index += 1) {
      low ^= text.charCodeAt(index) & 0xff;
      // Multiply the hash by the FNV prime (2^40 + 0x1b3), using only 32-bit arithmetic.
      const carry = ((low >>> 16) * prime + (((low & 0xffff) * prime) >>> 16)) >>> 16;
      high = (Math.imul(high, prime) + carry + (low << 8)) | 0;
      low = Math.imul(low, prime);
    }
    this.#high = high >>> 0;
    this.#low = low >>> 0;
  }

  /** The hash as sixteen hexadecimal digits. */
  digest(): string {
    return hex(this.#high) + hex(this.#low);
  }
}

/** The 32-bit FNV-1a hash of a short text. It is used to derive the seeds of random generators. */
export function fnv1a32(text: string): number {
  let hash = 0x811c9dc5;
  for (let index = 0; index < text.length; index += 1) {
    hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193);
  }
  return hash >>> 0;
}

function hex(value: number): string {
  return value.toString(16).padStart(8, '0');
}
