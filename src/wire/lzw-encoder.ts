/** Compresses with LZW, bit for bit as Go's `compress/lzw` does: LSB first, 8-bit literals. */

import { lzw } from './lzw-codes.ts';

/** Twice the number of codes, so that a hash lookup soon finds an empty slot. */
const slotsMax = 8192;
/**
 * The hash table of known strings. A slot has 20 bits of key (code of the prefix, next byte) and 12 bits of
 * code; 0 is an empty slot. All encoders share one table, because they never run concurrently. A short
 * message uses, and clears, only a part of it.
 */
const slotsScratch = new Uint32Array(slotsMax);
/** Room for the most that one step writes: a code, a clear code, the end code and the remaining bits. */
const stepBytesMax = 8;

/**
 * Compresses `bytes`, or returns `undefined` as soon as the result would have `packedBytesMax` bytes or more.
 * Never throws.
 */
export function encodeLzw(bytes: Uint8Array, packedBytesMax: number): Uint8Array | undefined {
  return new LzwEncoder(bytes, packedBytesMax).run();
}

class LzwEncoder {
  readonly #bytes: Uint8Array;
  readonly #packedBytesMax: number;
  readonly #slots: Uint32Array;
  /** The mask that maps a key to a slot. It is the number of slots in use, which is a power of two, minus one. */
  readonly #slotMask: number;
  #packed: Uint8Array;
  #used = 0;
  #bits = 0;
  #bitCount = 0;
  #width: number = lzw.widthMin;
  #high: number = lzw.end;

  constructor(bytes: Uint8Array, packedBytesMax: number) {
    this.#bytes = bytes;
    this.#packedBytesMax = packedBytesMax;
    // At most one string is added to the table per byte.
    const slots = Math.min(slotsMax, 2 << (32 - Math.clz32(bytes.length)));
    this.#slotMask = slots - 1;
    this.#slots = slotsScratch.fill(0, 0, slots);
    this.#packed = new Uint8Array(Math.min(bytes.length, packedBytesMax) + stepBytesMax);
  }

  run(): Uint8Array | undefined {
    const bytes = this.#bytes;
    this.#write(lzw.clear);
    if (bytes.length > 0) {
      let code = bytes[0] as number;
      for (let at = 1; at < bytes.length; at += 1) {
        const byte = bytes[at] as number;
        const known = this.#find((code << 8) | byte);
        if (known !== 0) {
          code = known;
          continue;
        }
        this.#write(code);
        if (this.#used >= this.#packedBytesMax) return undefined;
        if (this.#advance()) this.#slots[this.#free] = (((code << 8) | byte) << 12) | this.#high;
        code = byte;
      }
      this.#write(code);
      this.#advance();
    }
    this.#write(lzw.end);
    if (this.#bitCount > 0) this.#putByte();
    return this.#used < this.#packedBytesMax ? this.#packed.subarray(0, this.#used) : undefined;
  }

  /** The empty slot at which the last failed lookup ended. */
  #free = 0;

  /** The code of the string that the key (prefix code, next byte) stands for; 0 if it is not in the table. */
  #find(key: number): number {
    const slots = this.#slots;
    let at = ((key >>> 12) ^ key) & this.#slotMask;
    for (;;) {
      const slot = slots[at] as number;
      if (slot === 0) break;
      if (slot >>> 12 === key) return slot & 0xfff;
      at = (at + 1) & this.#slotMask;
    }
    this.#free = at;
    return 0;
  }

  /**
   * Counts a new code. Returns `false` if all codes are used up, after writing a clear code and emptying the
   * table.
   */
  #advance(): boolean {
    this.#high += 1;
    if (this.#high === 1 << this.#width) this.#width += 1;
    if (this.#high < lzw.codesMax - 1) return true;
    this.#write(lzw.clear);
    this.#width = lzw.widthMin;
    this.#high = lzw.end;
    this.#slots.fill(0, 0, this.#slotMask + 1);
    return false;
  }

  #write(code: number): void {
    this.#bits |= code << this.#bitCount;
    this.#bitCount += this.#width;
    while (this.#bitCount >= 8) this.#putByte();
  }

  #putByte(): void {
    if (this.#used >= this.#packed.length) this.#grow();
    this.#packed[this.#used++] = this.#bits;
    this.#bits >>>= 8;
    this.#bitCount -= 8;
  }

  #grow(): void {
    const grown = new Uint8Array(2 * this.#packed.length);
    grown.set(this.#packed);
    this.#packed = grown;
  }
}
