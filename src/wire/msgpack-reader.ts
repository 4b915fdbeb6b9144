/**
 * Reads msgpack values of an expected type, without losing information. The reader is as lenient as newer versions of
 * Go's msgpack library. It accepts either `raw` or `bin` for a string or a byte string. It accepts any encoding of an
 * integer. It reads nil as the zero value of the expected type.
 */

import type { Bytes, Uint64 } from '../model/messages/message.ts';
import type { NamedField, StructFields } from './fields.ts';
import { limits } from './limits.ts';
import { MsgpackScanner } from './msgpack-scanner.ts';
import { decodeText } from './text.ts';
import { wireErrors } from './wire-error.ts';

const nilTag = 0xc0;
/** Maximum length of a byte string that is copied in a loop. Longer strings are copied with `Uint8Array.set`. */
const copyByHandMax = 16;
const uint32Size = 2 ** 32;

/**
 * Reads msgpack values one after another from untrusted bytes. Throws a `WireError` if the next value is not of the
 * requested type. Allocates memory only for data that is present, and never trusts a length in a header. Unless
 * documented otherwise, returned values share no memory with the input.
 */
export class MsgpackReader {
  readonly #bytes: Uint8Array;
  readonly #end: number;
  #view: DataView | undefined;
  #position: number;
  /** How many more list and map items the reader may read. */
  #items: number;

  /**
   * `itemsMax` limits the total number of items in all lists and maps. This bounds memory use: an item that is one byte
   * on the wire may take a hundred bytes once decoded.
   */
  constructor(
    bytes: Uint8Array,
    start = 0,
    end = bytes.length,
    itemsMax: number = limits.messageItemsMax,
  ) {
    this.#bytes = bytes;
    this.#position = start;
    this.#end = end;
    this.#items = itemsMax;
  }

  /** The index at which the next value starts. */
  get position(): number {
    return this.#position;
  }

  /**
   * Reads the header of a struct with n fields. Returns `n` if the struct is encoded as a map, and `-n - 1` if it is
   * encoded as an array. Nil counts as an empty map.
   */
  struct(): number {
    const tag = this.#take();
    if (tag >= 0x80 && tag < 0x90) return tag & 0x0f;
    if (tag >= 0x90 && tag < 0xa0) return -(tag & 0x0f) - 1;
    if (tag === nilTag) return 0;
    if (tag === 0xdc) return -this.#takeUint16() - 1;
    if (tag === 0xdd) return -this.#takeUint32() - 1;
    if (tag === 0xde) return this.#takeUint16();
    if (tag === 0xdf) return this.#takeUint32();
    throw wireErrors.malformed;
  }

  /**
   * Reads the name of a struct's next field, and returns that field. If it is unknown, the caller must
   * {@link skip} the value. `shape` is the result of {@link struct}. `index` is the number of fields read so far.
   */
  field<Field extends NamedField>(
    { declared, sorted }: StructFields<Field>,
    shape: number,
    index: number,
  ): Field | undefined {
    if (shape < 0) return declared[index];
    // Go writes the fields in sorted order, but may omit some.
    for (let at = index; at < sorted.length; at += 1) {
      const field = sorted[at] as Field;
      if (this.#isKey(field.encodedName)) return field;
    }
    return fieldNamed(sorted, this.text());
  }

  /** Skips one value of any type. */
  skip(): void {
    const scanner = new MsgpackScanner(this.#position);
    if (!scanner.scan(this.#bytes, this.#end)) throw wireErrors.truncated;
    this.#position = scanner.position;
  }

  /** Reads a string; {@link decodeText} explains how invalid UTF-8 is preserved. */
  text(): string {
    const length = this.#rawLength(this.#take());
    if (length < 0) return '';
    const start = this.#position;
    return decodeText(this.#bytes, start, this.#advance(length));
  }

  /** Reads a byte string. Returns `null` for nil. */
  bytesOrNull(): Bytes | null {
    const tag = this.#take();
    if (isList(tag)) return this.#bytesOfList(tag);
    const length = this.#rawLength(tag);
    if (length < 0) return null;
    const start = this.#position;
    return copyBytes(this.#bytes, start, this.#advance(length));
  }

  /** Reads a byte string. Returns an empty array for nil. */
  byteString(): Bytes {
    return this.bytesOrNull() ?? new Uint8Array(0);
  }

  /** Reads a byte string without copying it. The result shares the input's memory, so do not keep the result. */
  bytesView(): Bytes {
    if (isList(this.#peek())) return this.byteString();
    const length = this.#rawLength(this.#take());
    const start = this.#position;
    return this.#bytes.subarray(start, this.#advance(Math.max(length, 0)));
  }

  /** Reads an unsigned integer of at most 32 bits. */
  uint(max: number): number {
    const value = this.#integer();
    if (typeof value === 'bigint' || value < 0 || value > max) throw wireErrors.malformed;
    return value;
  }

  /** Reads an unsigned 64-bit integer. */
  uint64(): Uint64 {
    const value = this.#integer();
    if (value < 0) throw wireErrors.malformed;
    return value;
  }

  /** Reads a signed 64-bit integer. As in Go, an unsigned value of 2^63 or more wraps around to a negative value. */
  int64(): Uint64 {
    const value = this.#integer();
    return typeof value === 'number' ? value : byValue(BigInt.asIntN(64, value));
  }

  /** Reads a signed integer that is expected to be small, such as a state, a count or a port. */
  int(): number {
    const value = this.#integer();
    if (typeof value === 'bigint') throw wireErrors.malformed;
    return value;
  }

  /** Reads a boolean. Also accepts the integers 0 and 1. */
  bool(): boolean {
    const tag = this.#take();
    if (tag === 0xc3 || tag === 1) return true;
    if (tag === 0xc2 || tag === 0 || tag === nilTag) return false;
    throw wireErrors.malformed;
  }

  /** Reads a floating-point number. Also accepts an integer. */
  float(): number {
    const tag = this.#peek();
    if (tag !== 0xca && tag !== 0xcb) return Number(this.#integer());
    this.#position += 1;
    const start = this.#position;
    this.#advance(tag === 0xca ? 4 : 8);
    const view = (this.#view ??= new DataView(this.#bytes.buffer, this.#bytes.byteOffset));
    return tag === 0xca ? view.getFloat32(start) : view.getFloat64(start);
  }

  /** Reads a list header. Returns the length, or -1 for nil. A map is read as a list of its keys and values. */
  list(): number {
    const tag = this.#take();
    if (tag === nilTag) return -1;
    if (isList(tag)) return this.#counted(this.#listLength(tag));
    throw wireErrors.malformed;
  }

  /** Reads the header of an array of at most `max` items. Unlike {@link list}, this method rejects nil and maps. */
  array(max: number): number {
    const tag = this.#take();
    const isArray = (tag >= 0x90 && tag < 0xa0) || tag === 0xdc || tag === 0xdd;
    const length = isArray ? this.#listLength(tag) : -1;
    if (length < 0 || length > max) throw wireErrors.malformed;
    return length;
  }

  /** Reads a string of at most `max` bytes. Throws if the value is nil or too long. */
  textAtMost(max: number): string {
    const length = this.#rawLength(this.#take());
    if (length < 0 || length > max) throw wireErrors.malformed;
    const start = this.#position;
    return decodeText(this.#bytes, start, this.#advance(length));
  }

  /** Reads a byte string of at most `max` bytes. Returns `null` for nil. Checks the length before copying. */
  bytesAtMost(max: number): Bytes | null {
    const length = this.#rawLength(this.#take());
    if (length > max) throw wireErrors.malformed;
    if (length < 0) return null;
    const start = this.#position;
    return copyBytes(this.#bytes, start, this.#advance(length));
  }

  /** Reads an unsigned integer up to `Number.MAX_SAFE_INTEGER`. Rejects nil. */
  safeUint(): number {
    if (this.#peek() === nilTag) throw wireErrors.malformed;
    const value = this.uint64();
    if (typeof value === 'bigint') throw wireErrors.malformed;
    return value;
  }

  /** Reads a map header. Returns the number of entries, or -1 for nil. */
  map(): number {
    const tag = this.#take();
    if (tag === nilTag) return -1;
    if ((tag >= 0x80 && tag < 0x90) || tag === 0xde || tag === 0xdf)
      return this.#counted(this.#listLength(tag)) / 2;
    throw wireErrors.malformed;
  }

  /** If the next value is nil, skips it and returns `true`. */
  isNil(): boolean {
    if (this.#peek() !== nilTag) return false;
    this.#position += 1;
    return true;
  }

  #isKey(key: Uint8Array): boolean {
    const bytes = this.#bytes;
    const start = this.#position;
    const { length } = key;
    if (start + length > this.#end) return false;
    for (let at = 0; at < length; at += 1) {
      if (bytes[start + at] !== key[at]) return false;
    }
    this.#position = start + length;
    return true;
  }

  #integer(): Uint64 {
    const tag = this.#take();
    if (tag < 0x80) return tag;
    if (tag >= 0xe0) return tag - 0x100;
    switch (tag) {
      case nilTag:
        return 0;
      case 0xcc:
        return this.#take();
      case 0xcd:
        return this.#takeUint16();
      case 0xce:
        return this.#takeUint32();
      case 0xcf:
        return this.#takeUint64();
      case 0xd0:
        return (this.#take() << 24) >> 24;
      case 0xd1:
        return (this.#takeUint16() << 16) >> 16;
      case 0xd2:
        return this.#takeUint32() | 0;
      case 0xd3:
        return this.#takeInt64();
      default:
        throw wireErrors.malformed;
    }
  }

  /** Reads the length of a string or byte string (msgpack type `raw` or `bin`). Returns -1 for nil. */
  #rawLength(tag: number): number {
    if (tag >= 0xa0 && tag < 0xc0) return tag & 0x1f;
    if (tag === nilTag) return -1;
    if (tag === 0xd9 || tag === 0xc4) return this.#take();
    if (tag === 0xda || tag === 0xc5) return this.#takeUint16();
    if (tag === 0xdb || tag === 0xc6) return this.#takeUint32();
    throw wireErrors.malformed;
  }

  #listLength(tag: number): number {
    if (tag < 0x90) return 2 * (tag & 0x0f);
    if (tag < 0xa0) return tag & 0x0f;
    const length = tag === 0xdc || tag === 0xde ? this.#takeUint16() : this.#takeUint32();
    return tag < 0xde ? length : 2 * length;
  }

  #counted(items: number): number {
    this.#items -= items;
    if (this.#items < 0) throw wireErrors.tooLarge;
    return items;
  }

  /** Reads a msgpack list of integers from 0 to 255 as a byte string. Go accepts that encoding too. */
  #bytesOfList(tag: number): Bytes {
    const length = this.#counted(this.#listLength(tag));
    const items: number[] = [];
    for (let index = 0; index < length; index += 1) items.push(this.uint(0xff));
    return Uint8Array.from(items);
  }

  #peek(): number {
    if (this.#position >= this.#end) throw wireErrors.truncated;
    return this.#bytes[this.#position] as number;
  }

  #take(): number {
    if (this.#position >= this.#end) throw wireErrors.truncated;
    return this.#bytes[this.#position++] as number;
  }

  #advance(length: number): number {
    const position = this.#position + length;
    if (position > this.#end) throw wireErrors.truncated;
    this.#position = position;
    return position;
  }

  #takeUint16(): number {
    const end = this.#advance(2);
    return ((this.#bytes[end - 2] as number) << 8) | (this.#bytes[end - 1] as number);
  }

  #takeUint32(): number {
    const high = this.#takeUint16();
    return high * 0x10000 + this.#takeUint16();
  }

  #takeUint64(): Uint64 {
    const high = this.#takeUint32();
    const low = this.#takeUint32();
    if (high < 0x200000) return high * uint32Size + low;
    return (BigInt(high) << 32n) | BigInt(low);
  }

  #takeInt64(): Uint64 {
    const value = this.#takeUint64();
    return typeof value === 'number' ? value : byValue(BigInt.asIntN(64, value));
  }
}

/** Copies `bytes[start, end)`. Unlike a view, a copy does not keep the whole input in memory. */
export function copyBytes(bytes: Uint8Array, start: number, end: number): Bytes {
  const length = end - start;
  const copy = new Uint8Array(length);
  if (length > copyByHandMax) {
    copy.set(bytes.subarray(start, end));
    return copy;
  }
  // For short values, such as addresses and lists of protocol versions, a loop is faster than a native call.
  for (let at = 0; at < length; at += 1) copy[at] = bytes[start + at] as number;
  return copy;
}

function fieldNamed<Field extends NamedField>(
  fields: readonly Field[],
  name: string,
): Field | undefined {
  return fields.find((field) => field.name === name);
}

function byValue(value: bigint): Uint64 {
  const safe = value >= Number.MIN_SAFE_INTEGER && value <= Number.MAX_SAFE_INTEGER;
  return safe ? Number(value) : value;
}

function isList(tag: number): boolean {
  return (tag >= 0x80 && tag < 0xa0) || (tag >= 0xdc && tag <= 0xdf);
}
