/** The field names of a Go struct, prepared for reading and writing the struct as a msgpack map or array. */

import { encodeText } from './text.ts';

export interface NamedField {
  readonly name: string;
  /** The name as a msgpack map key. */
  readonly encodedName: Uint8Array;
}

/** The fields of a Go struct, in two orders: as Go writes them into an array, and as it writes them into a map. */
export interface StructFields<Field extends NamedField> {
  readonly declared: readonly Field[];
  readonly sorted: readonly Field[];
}

/** Encodes a map key as Go does. `name` must have at most 31 bytes, so that the header fits into one byte. */
export function encodeKey(name: string): Uint8Array {
  return Uint8Array.of(0xa0 | name.length, ...encodeText(name));
}

/** The number of fields in a struct. `shape` is the value that `MsgpackReader.struct` returned. */
export function fieldCount(shape: number): number {
  return shape < 0 ? -1 - shape : shape;
}
