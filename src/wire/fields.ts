/** The field names of a Go struct, encoded for reading and writing it as a map or an array. */

import { encodeText } from './text.ts';

/** A struct's field names. Go writes a map with sorted keys, and an array in order of declaration. */
export class StructFields<Name extends string> {
  readonly declared: readonly Name[];
  readonly sorted: readonly Name[];
  /** The keys as Go writes them (header and name), in sorted order. */
  readonly keys: readonly Uint8Array[];
  readonly #names: ReadonlySet<string>;

  constructor(...declared: Name[]) {
    this.declared = declared;
    // Names are ASCII, so UTF-16 order is byte order.
    this.sorted = [...declared].sort((a, b) => (a < b ? -1 : 1));
    this.keys = this.sorted.map((name) => encodeKey(name));
    this.#names = new Set(declared);
  }

  /** Whether `text` names one of the fields. Case counts, as in Go. */
  has(text: string): text is Name {
    return this.#names.has(text);
  }
}

/** Encodes a map key as Go does. It has at most 31 bytes, so its header is one byte. */
export function encodeKey(name: string): Uint8Array {
  return Uint8Array.of(0xa0 | name.length, ...encodeText(name));
}

/** Encodes the start of a message: its type byte, the header of a map of at most 15 entries, and the first key. */
export function encodeHead(type: number, entries: number, firstKey: string): Uint8Array {
  return Uint8Array.of(type, 0x80 | entries, ...encodeKey(firstKey));
}

/** The number of fields in a struct, given the result of `MsgpackReader.struct`. */
export function fieldCount(shape: number): number {
  return shape < 0 ? -1 - shape : shape;
}
