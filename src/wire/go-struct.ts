/**
 * Builds a reader for a Go struct from a table of its fields. A table needs less code than a `switch`, but is slower.
 * So the frequent gossip messages have readers of their own.
 */

import { fieldCount, StructFields } from './fields.ts';
import type { MsgpackReader } from './msgpack-reader.ts';

type Read<T> = (reader: MsgpackReader) => T;

/** Describes a struct field: the field's name in Go, a function that reads the value, and the default value. */
type Field<T> = readonly [name: string, read: Read<T>, zero: T];

/** Builds a struct reader. `table` must follow Go's field order, because Go may send the values without names. */
export function goStruct<T extends object>(table: {
  readonly [Key in keyof T]: Field<T[Key]>;
}): Read<T> {
  const rows = Object.entries<Field<unknown>>(table);
  const fields = new StructFields(...rows.map(([, [name]]) => name));
  const byName = new Map<unknown, { readonly key: string; readonly read: Read<unknown> }>(
    rows.map(([key, [name, read]]) => [name, { key, read }]),
  );
  const zeros = Object.fromEntries(rows.map(([key, [, , zero]]) => [key, zero]));
  return (reader) => {
    const value = { ...zeros };
    const shape = reader.struct();
    for (let index = 0; index < fieldCount(shape); index += 1) {
      const field = byName.get(reader.field(fields, shape, index));
      if (field === undefined) reader.skip();
      else value[field.key] = field.read(reader);
    }
    return value as T; // The cast is safe, because `table` lists every key of `T`.
  };
}
