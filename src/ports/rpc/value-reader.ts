/** Splits a byte stream into MessagePack values. The stream has no length prefixes or separators. */

import { MsgpackScanner } from '../../wire/msgpack-scanner.ts';
import { wireErrors } from '../../wire/wire-error.ts';

const initialBytes = 1024;

/** Maximum size of a buffer that is reused. A larger buffer is released as soon as all of its data has been read. */
const reusedBytesMax = 64 * 1024;

export class ValueReader {
  #bytes = new Uint8Array(initialBytes);
  #start = 0;
  #end = 0;
  #scanner: MsgpackScanner | undefined;

  /** The size of the buffer, in bytes. */
  get capacity(): number {
    return this.#bytes.length;
  }

  push(chunk: Uint8Array): void {
    this.#reserve(chunk.length);
    this.#bytes.set(chunk, this.#end);
    this.#end += chunk.length;
  }

  /**
   * Returns the next value, or `undefined` if it has not fully arrived. The returned bytes are never overwritten.
   * Throws a `WireError` if the value is invalid, or if its actual or announced size exceeds `valueBytesMax`.
   */
  next(valueBytesMax: number): Uint8Array | undefined {
    if (this.#start === this.#end) {
      if (this.#bytes.length > reusedBytesMax) this.clear();
      return undefined;
    }
    this.#scanner ??= new MsgpackScanner(this.#start);
    const isWhole = this.#scanner.scan(this.#bytes, this.#end);
    if (this.#scanner.position - this.#start > valueBytesMax) throw wireErrors.tooLarge;
    if (!isWhole) return undefined;
    const value = this.#bytes.subarray(this.#start, this.#scanner.position);
    this.#start = this.#scanner.position;
    this.#scanner = undefined;
    return value;
  }

  /** Drops all data that was not read yet. */
  clear(): void {
    this.#bytes = new Uint8Array(initialBytes);
    this.#start = 0;
    this.#end = 0;
    this.#scanner = undefined;
  }

  #reserve(length: number): void {
    if (this.#end + length <= this.#bytes.length) return;
    const size = this.#end - this.#start;
    const bytes = new Uint8Array(Math.max(initialBytes, 2 * (size + length)));
    bytes.set(this.#bytes.subarray(this.#start, this.#end));
    this.#bytes = bytes;
    this.#start = 0;
    this.#end = size;
    // The scanner's position is invalid in the new buffer, so the current value must be scanned again.
    // Such repeated scans are rare, because each new buffer has twice the required size.
    this.#scanner = undefined;
  }
}
