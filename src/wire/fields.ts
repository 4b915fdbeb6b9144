/** The field names of a Go struct, prepared for reading and writing the struct as a msgpack map or array. */

import { encodeText } from './text.ts';

/**
 * The field names of a Go struct, in two orders. If Go encodes the struct as a map, the fields are sorted by name. If
 * Go encodes the struct as an array, the fields are in order of declaration.
 */
export class StructFields<Name extends string> {
  readonly declared: readonly Name[];
  readonly sorted: readonly Name[];
  /** The field names as encoded msgpack map keys (string header and name), in sorted order. */
  readonly keys: readonly Uint8Array[];
  readonly #names: ReadonlySet<string>;

  constructor(...declared: Name[]) {
    this.declared = declared;
    // The names are ASCII, so sorting them as strings gives the same order as sorting their bytes.
    this.sorted = [...declared].sort((a, b) => (a < b ? -1 : 1));
    this.keys = this.sorted.map((name) => encodeKey(name));
    this.#names = new Set(declared);
  }

  /** Whether `text` is the name of a field. The comparison is case-sensitive, as in Go. */
  has(text: string): text is Name {
    return this.#names.has(text);
  }
}

/** Encodes a map key as Go does. `name` must have at most 31 bytes, so that the header fits into one byte. */
export function encodeKey(name: string): Uint8Array {
  return Uint8Array.of(0xa0 | name.length, ...encodeText(name));
}

/** The number of fields in a struct. `shape` is the value that `MsgpackReader.struct` returned. */
export function fieldCount(shape: number): number {
  return shape < 0 ? -1 - shape : shape;
}
