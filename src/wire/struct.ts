/** The two layouts of a struct in msgpack: Folkmoot's own, which is an array, and Go's, which is a map. */

import { encodeKey, fieldCount, StructFields } from './fields.ts';
import { limits } from './limits.ts';
import type { MsgpackReader } from './msgpack-reader.ts';
import type { Shape, ValueShape } from './shape.ts';
import { WireError, wireErrors } from './wire-error.ts';

/**
 * Reads a struct, and throws if the struct has fewer than `required` fields. The callback `read` must consume the first
 * `known` fields. Any later fields are skipped.
 * Use `readStruct` for frequent messages, because it is twice as fast as {@link struct}.
 */
export function readStruct<T>(
  reader: MsgpackReader,
  required: number,
  read: (reader: MsgpackReader, length: number) => T,
  known = required,
): T {
  const length = reader.array(limits.catalogueFieldsMax);
  if (length < required) throw wireErrors.malformed;
  const value = read(reader, length);
  for (let at = known; at < length; at += 1) reader.skip();
  return value;
}

/**
 * Describes a struct of Folkmoot's own messages: an array with one item per field, in a fixed order. Later versions may
 * append optional fields, but must never remove or reorder fields or change their type. An older reader can therefore
 * skip unknown fields, and a newer reader treats missing fields as absent.
 *
 * Absent fields at the end are left out. Any other absent field is written as nil.
 */
export function struct<T extends object>(fields: {
  readonly [Key in keyof Required<T>]: Shape<T[Key]>;
}): Shape<T> {
  const names = Object.keys(fields) as (keyof T)[];
  const shapes: Shape<T[keyof T]>[] = Object.values(fields);
  const required = shapes.filter((shape) => !('isOptional' in shape)).length;
  if (shapes.slice(0, required).some((shape) => 'isOptional' in shape)) {
    throw new Error('a required field after an optional one');
  }
  // Each decoded struct starts as a copy of this template. That is fast, because all copies share one V8 hidden class.
  const blank = Object.fromEntries(names.slice(0, required).map((name) => [name, undefined])) as T;
  const readFields = (reader: MsgpackReader, length: number): T => {
    const value = { ...blank };
    for (let at = 0; at < names.length && at < length; at += 1) {
      const field = (shapes[at] as Shape<T[keyof T]>).read(reader);
      if (field !== undefined) value[names[at] as keyof T] = field;
    }
    return value;
  };
  return {
    read: (reader) => readStruct(reader, required, readFields, names.length),
    write: (writer, value) => {
      const last = names.findLastIndex((name) => value[name] !== undefined);
      const length = Math.max(required, last + 1);
      writer.list(length);
      for (let at = 0; at < length; at += 1) {
        (shapes[at] as Shape<T[keyof T]>).write(writer, value[names[at] as keyof T]);
      }
    },
  };
}

interface GoField<T> extends ValueShape<T> {
  readonly goName?: string;
}

/** Describes a field of a Go struct whose name in Go differs from its key in JavaScript. */
export function named<T>(goName: string, shape: ValueShape<T>): GoField<T> {
  return { ...shape, goName };
}

/**
 * Describes a Go struct: a map with sorted keys, in which a missing field has its zero value. `table` must follow Go's
 * field order, because Go may send the values without names.
 *
 * A table needs less code than a `switch`, but is slower. So the frequent gossip messages have readers of their own.
 */
export function goStruct<T extends object>(table: {
  readonly [Key in keyof T]: GoField<T[Key]>;
}): ValueShape<Readonly<T>> {
  const rows = Object.entries<GoField<unknown>>(table).map(([key, field]) => {
    const { goName: name = key, read, write } = field;
    return { key, name, encodedName: encodeKey(name), read, write, zero: field.zero() };
  });
  const sorted = rows.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const fields = new StructFields(...rows.map(({ name }) => name));
  const byName = new Map<unknown, (typeof rows)[number]>(rows.map((row) => [row.name, row]));
  const zeros = Object.fromEntries(rows.map(({ key, zero }) => [key, zero]));
  // The casts are safe, because `table` lists every key of `T`.
  return {
    zero: () => zeros as T,
    write: (writer, value) => {
      writer.map(sorted.length);
      for (const { key, encodedName, write } of sorted) {
        writer.plain(encodedName);
        write(writer, value[key as keyof T]);
      }
    },
    read: (reader) => {
      const value = { ...zeros };
      const shape = reader.struct();
      for (let index = 0; index < fieldCount(shape); index += 1) {
        const field = byName.get(reader.field(fields, shape, index));
        if (field === undefined) reader.skip();
        else value[field.key] = field.read(reader);
      }
      return value as T;
    },
  };
}

/** Returns the result of `read`, or `undefined` if `read` throws a `WireError`. Any other error is rethrown. */
export function readOrNothing<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof WireError) return undefined;
    throw error;
  }
}
