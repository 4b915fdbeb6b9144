/** Writes msgpack in the old format that every Serf version reads. The bytes are identical to those that Go writes. */

import type { Bytes, Uint64 } from '../model/messages/message.ts';
import { limits } from './limits.ts';
import { messageBytes } from './message-bytes.ts';
import { shortTextMax, textBytes, writeText } from './text.ts';
import { assertSendable } from './wire-error.ts';

/**
 * Selects how a value of 128 or more is encoded in a signed field. `old` writes an unsigned integer, like Serf up to
 * 0.10.1. `new` writes a signed integer, like later versions. All Serf versions read both.
 */
export type Dialect = 'old' | 'new';

const initialBytes = 1024;
const rawHeaderBytesMax = 5;
const numberBytesMax = 9;
const uint32Size = 2 ** 32;
/** The tag of a 64-bit float, and room for its value. */
const floatBytes = new Uint8Array(numberBytesMax).fill(0xcb, 0, 1);
const floatView = new DataView(floatBytes.buffer);

/** A reusable buffer that grows as needed. {@link finish} returns a copy of the contents and empties the buffer. */
export class MsgpackWriter {
  readonly #isOld: boolean;
  readonly #isRpc: boolean;
  #bytes = new Uint8Array(initialBytes);
  #position = 0;

  /** The dialect `rpc` is for Serf's RPC port. Only that dialect uses the newer msgpack types `str 8` and `bin`. */
  constructor(dialect: Dialect | 'rpc' = 'old') {
    this.#isOld = dialect !== 'new';
    this.#isRpc = dialect === 'rpc';
  }

  /** Empties the buffer. This discards any bytes left by an earlier encoding that threw an error. */
  reset(): void {
    this.#position = 0;
  }

  /** Returns a copy of the written bytes and resets the writer. */
  finish(): Bytes {
    return this.#finishIn(new Uint8Array(this.#position));
  }

  /** Like {@link finish}, but faster, for a short-lived message. See {@link messageBytes}. */
  finishMessage(): Bytes {
    return this.#finishIn(messageBytes(this.#position));
  }

  /** Writes bytes as they are, and adds no header. Used for type bytes, encoded map keys and payloads. */
  plain(bytes: Uint8Array): void {
    const { length } = bytes;
    this.#reserve(length);
    this.#bytes.set(bytes, this.#position);
    this.#position += length;
  }

  /** Writes one byte without a header. */
  byte(value: number): void {
    this.#put(value);
  }

  /** Writes a string as the msgpack type `raw`. Older Serf versions drop messages that use the type `bin`. */
  text(text: string): void {
    const length = text.length;
    if (length > shortTextMax) return this.#anyText(text);
    this.#reserve(rawHeaderBytesMax + length);
    const bytes = this.#bytes;
    const start = this.#position + this.#rawHeaderBytes(length);
    for (let at = 0; at < length; at += 1) {
      const unit = text.charCodeAt(at);
      if (unit >= 0x80) return this.#anyText(text);
      bytes[start + at] = unit;
    }
    this.#rawHeader(length);
    this.#position = start + length;
  }

  /** Writes a byte string as the msgpack type `raw`, or as `bin` in the `rpc` dialect. `null` becomes nil. */
  bytes(value: Uint8Array | null): void {
    if (value === null) {
      this.#put(0xc0);
      return;
    }
    if (this.#isRpc) this.#binHeader(value.length);
    else this.#rawHeader(value.length);
    this.plain(value);
  }

  /** Writes an unsigned integer of at most 32 bits. */
  uint(value: number, max: number): void {
    if (value >>> 0 !== value || value > max) assertSendable(false, `${value} as 0…${max}`);
    this.#unsigned(value);
  }

  /** Writes an unsigned 64-bit integer. Never uses a float encoding, because Go would reject it. */
  uint64(value: Uint64): void {
    if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0) {
      this.#unsigned(value);
      return;
    }
    assertSendable(
      typeof value === 'bigint' && BigInt.asUintN(64, value) === value,
      `${value} as unsigned 64-bit integer`,
    );
    if (value <= Number.MAX_SAFE_INTEGER) this.#unsigned(Number(value));
    else this.#long(0xcf, Number(value >> 32n), Number(value & 0xffffffffn));
  }

  /** Writes a signed 64-bit integer. */
  int64(value: Uint64): void {
    const number = Number(value);
    if (number >= 0 && (this.#isOld || number < 0x80)) {
      this.uint64(value);
      return;
    }
    if (typeof value === 'number') assertSendable(Number.isSafeInteger(value), 'no safe integer');
    if (number >= -32 && number < 0) this.#put(number & 0xff);
    else if (number >= -0x80 && number < 0) this.#put(0xd0, number, 1);
    else if (number >= -0x8000 && number < 0x8000) this.#put(0xd1, number, 2);
    else if (number >= -0x80000000 && number < 0x80000000) this.#put(0xd2, number, 4);
    else {
      const long = BigInt(value);
      assertSendable(BigInt.asIntN(64, long) === long, `${value} as signed 64-bit integer`);
      this.#long(0xd3, Number((long >> 32n) & 0xffffffffn), Number(long & 0xffffffffn));
    }
  }

  bool(value: boolean): void {
    this.#put(value ? 0xc3 : 0xc2);
  }

  /** Writes a number as a 64-bit float, even if the number is an integer. */
  float(value: number): void {
    floatView.setFloat64(1, value);
    this.plain(floatBytes);
  }

  nil(): void {
    this.#put(0xc0);
  }

  /** Writes the header of a list. */
  list(length: number): void {
    this.#containerHeader(0x90, 0xdc, length);
  }

  /** Writes the header of a map. */
  map(entries: number): void {
    this.#containerHeader(0x80, 0xde, entries);
  }

  #finishIn(bytes: Uint8Array): Bytes {
    bytes.set(this.#bytes.subarray(0, this.#position));
    this.#position = 0;
    if (this.#bytes.length > limits.scratchBytesMax) this.#bytes = new Uint8Array(initialBytes);
    return bytes;
  }

  #containerHeader(fixTag: number, tag16: number, length: number): void {
    if (length < 16) this.#put(fixTag | length);
    else if (length < 0x10000) this.#put(tag16, length, 2);
    else this.#put(tag16 + 1, length, 4);
  }

  #anyText(text: string): void {
    const length = textBytes(text);
    this.#reserve(rawHeaderBytesMax + length);
    this.#rawHeader(length);
    this.#position = writeText(text, this.#bytes, this.#position);
  }

  #rawHeaderBytes(length: number): number {
    if (length < 32) return 1;
    if (this.#isRpc && length < 0x100) return 2;
    return length < 0x10000 ? 3 : 5;
  }

  /** Writes the header of a msgpack `bin` value. */
  #binHeader(length: number): void {
    if (length < 0x100) this.#put(0xc4, length, 1);
    else if (length < 0x10000) this.#put(0xc5, length, 2);
    else this.#put(0xc6, length, 4);
  }

  /** Writes the header of a msgpack `raw` value. */
  #rawHeader(length: number): void {
    if (length < 32) this.#put(0xa0 | length);
    else if (this.#isRpc && length < 0x100) this.#put(0xd9, length, 1);
    else if (length < 0x10000) this.#put(0xda, length, 2);
    else this.#put(0xdb, length, 4);
  }

  #unsigned(value: number): void {
    if (value < 0x80) this.#put(value);
    else if (value < 0x100) this.#put(0xcc, value, 1);
    else if (value < 0x10000) this.#put(0xcd, value, 2);
    else if (value < uint32Size) this.#put(0xce, value, 4);
    else this.#long(0xcf, Math.floor(value / uint32Size), value % uint32Size);
  }

  #long(tag: number, high: number, low: number): void {
    this.#put(tag, high, 4);
    this.#put(low >>> 24, low, 3);
  }

  /** Writes the byte `first`, and then the lowest `size` bytes of `value` in big-endian order. */
  #put(first: number, value = 0, size = 0): void {
    this.#reserve(size + 1);
    const at = this.#position;
    const bytes = this.#bytes;
    bytes[at] = first;
    for (let index = 0; index < size; index += 1) bytes[at + size - index] = value >> (8 * index);
    this.#position = at + size + 1;
  }

  #reserve(length: number): void {
    const needed = this.#position + length;
    if (needed <= this.#bytes.length) return;
    const grown = new Uint8Array(Math.max(2 * this.#bytes.length, needed));
    grown.set(this.#bytes.subarray(0, this.#position));
    this.#bytes = grown;
  }
}
