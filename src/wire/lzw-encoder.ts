/** Compresses with LZW. The output is identical to that of Go's `compress/lzw`: LSB first, 8-bit literals. */

import { lzw } from './lzw-codes.ts';

/** Maximum number of hash table slots: twice the number of LZW codes. A half-empty table keeps lookups fast. */
const slotsMax = 8192;
/**
 * The hash table of known strings. A slot holds a 20-bit key (prefix code and next byte) and a 12-bit code. An empty
 * slot holds 0. All encoders share this table, because they never run concurrently.
 */
const slotsScratch = new Uint32Array(slotsMax);
/** Maximum output of one encoding step, in bytes: a data code, a `clear` code, the `end` code and leftover bits. */
const stepBytesMax = 8;

/** Compresses `bytes`. Returns `undefined` as soon as the output reaches `packedBytesMax` bytes. Never throws. */
export function encodeLzw(bytes: Uint8Array, packedBytesMax: number): Uint8Array | undefined {
  return new LzwEncoder(bytes, packedBytesMax).run();
}

class LzwEncoder {
  readonly #bytes: Uint8Array;
  readonly #packedBytesMax: number;
  readonly #slots: Uint32Array;
  /** The bit mask that maps a key to a slot. The number of slots is a power of two. The mask is that number minus 1. */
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
    // A short input needs few slots, because each input byte adds at most one string to the table.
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

  /** The index of the empty hash table slot at which the last unsuccessful lookup ended. */
  #free = 0;

  /** Looks up a string by its key (prefix code and next byte). Returns the string's code, or 0 if it is not found. */
  #find(key: number): number {
    const slots = this.#slots;
    // Fibonacci hashing. Go's hash puts the keys of a text into long runs of neighbouring slots.
    let at = (Math.imul(key, 0x9e3779b1) >>> 19) & this.#slotMask;
    for (;;) {
      const slot = slots[at] as number;
      if (slot === 0) break;
      if (slot >>> 12 === key) return slot & 0xfff;
      at = (at + 1) & this.#slotMask;
    }
    this.#free = at;
    return 0;
  }

  /** Allocates the next LZW code. If none is left, writes a `clear` code, empties the table, and returns `false`. */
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
