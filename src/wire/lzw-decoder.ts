/** Decompresses LZW in the format of Go's `compress/lzw`: LSB first, 8-bit literals (the GIF variant). */

import { lzw } from './lzw-codes.ts';
import { releaseBuffer, takeSpareBuffer } from './spare-buffer.ts';
import { WireError, wireErrors } from './wire-error.ts';

const badCode = new WireError('compression', 'the compressed data has a code out of turn');
const noEnd = new WireError('compression', 'the compressed data has no end');
const initialBytes = 1024;
/** Maximum length of a string that is copied in a loop. For longer strings, `copyWithin` is faster. */
const copyByHandMax = 64;
// The LZW string table, shared by all decoders. This is safe, because decoders never run concurrently, and a decoder
// reads only entries that it wrote itself.
const startsScratch = new Uint32Array(lzw.codesMax);
const lengthsScratch = new Uint16Array(lzw.codesMax);

/**
 * Decompresses `packed[start, end)` to at most `bytesMax` bytes. Throws a `WireError` for an invalid code or a missing
 * end code, as Go does. Bytes after the end code are ignored. To let the next call reuse the result's memory, pass the
 * result to `releaseBuffer`.
 */
export function decodeLzw(
  packed: Uint8Array,
  range: { readonly start: number; readonly end: number; readonly bytesMax: number },
): Uint8Array {
  const decoder = new LzwDecoder(range.bytesMax);
  try {
    return unpack(packed, range, decoder);
  } catch (error) {
    releaseBuffer(decoder.output());
    throw error;
  }
}

function unpack(
  packed: Uint8Array,
  range: { readonly start: number; readonly end: number },
  decoder: LzwDecoder,
): Uint8Array {
  let bits = 0;
  let bitCount = 0;
  for (let at = range.start; at < range.end; at += 1) {
    bits |= (packed[at] as number) << bitCount;
    bitCount += 8;
    while (bitCount >= decoder.width) {
      const code = bits & ((1 << decoder.width) - 1);
      bits >>>= decoder.width;
      bitCount -= decoder.widthRead(code);
      if (code === lzw.end) return decoder.output();
    }
  }
  throw noEnd;
}

/**
 * Holds the LZW string table. Every string in the table already appears in the output. So each table entry is only a
 * position and a length in the output, instead of the usual chain of prefix codes.
 */
class LzwDecoder {
  /** Width of the next code in bits. */
  width: number = lzw.widthMin;
  readonly #bytesMax: number;
  readonly #starts = startsScratch;
  readonly #lengths = lengthsScratch;
  #bytes: Uint8Array;
  #used = 0;
  /** The highest value that the next LZW code may have. A table reset sets this field to `lzw.end`. */
  #high: number = lzw.end;
  /**
   * The position and length of the previous code's string in the output.
   * If `#lastLength` is 0, the next code adds no table entry.
   */
  #lastStart = 0;
  #lastLength = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
    this.#bytes = takeSpareBuffer() ?? new Uint8Array(Math.min(initialBytes, bytesMax));
  }

  output(): Uint8Array {
    return this.#bytes.subarray(0, this.#used);
  }

  /** Processes an LZW code. Returns the number of bits that this code takes up in the input. */
  widthRead(code: number): number {
    const { width } = this;
    if (code === lzw.clear) {
      this.width = lzw.widthMin;
      this.#high = lzw.end;
      this.#lastLength = 0;
    } else if (code !== lzw.end) this.#append(code);
    return width;
  }

  #append(code: number): void {
    const start = this.#used;
    const lastLength = this.#lastLength;
    // Add the new table entry first, because `code` may refer to that entry.
    if (lastLength > 0) {
      this.#starts[this.#high] = this.#lastStart;
      this.#lengths[this.#high] = lastLength + 1;
    }
    this.#lastLength = code < lzw.clear ? this.#literal(code) : this.#entry(code);
    this.#lastStart = start;
    this.#high += 1;
    if (this.#high >= 1 << this.width) this.#widen();
  }

  #literal(byte: number): number {
    this.#reserve(1);
    this.#bytes[this.#used++] = byte;
    return 1;
  }

  #entry(code: number): number {
    if (code > this.#high) throw badCode;
    const length = this.#lengths[code] as number;
    this.#reserve(length);
    const bytes = this.#bytes;
    let from = this.#starts[code] as number;
    let to = this.#used;
    const end = to + length;
    if (length > copyByHandMax) {
      bytes.copyWithin(to, from, from + length - 1);
      from += length - 1;
      to = end - 1;
    }
    // Copy forwards, byte by byte, because the source range can overlap the target range by one byte.
    while (to < end) bytes[to++] = bytes[from++] as number;
    this.#used = end;
    return length;
  }

  #widen(): void {
    if (this.width < lzw.widthMax) this.width += 1;
    else {
      // All codes are in use, so no entries are added until a `clear` code resets the table.
      this.#high -= 1;
      this.#lastLength = 0;
    }
  }

  #reserve(length: number): void {
    const needed = this.#used + length;
    if (needed > this.#bytesMax) throw wireErrors.tooLarge;
    if (needed <= this.#bytes.length) return;
    const grown = new Uint8Array(
      Math.min(Math.max(needed, 2 * this.#bytes.length), this.#bytesMax),
    );
    grown.set(this.#bytes.subarray(0, this.#used));
    this.#bytes = grown;
  }
}
