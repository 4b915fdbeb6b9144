/**
 * Encodes the structs of Folkmoot's own messages as msgpack arrays, with one item per field in a fixed order. Later
 * versions may append fields, but must never remove or reorder fields or change their type. An older reader can
 * therefore skip unknown fields, and a newer reader treats missing fields as absent.
 */

import { limits } from './limits.ts';
import type { MsgpackReader } from './msgpack-reader.ts';
import type { MsgpackWriter } from './msgpack-writer.ts';
import { assertSendable, WireError, wireErrors } from './wire-error.ts';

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

/** How to read and write values of one type. */
export interface Shape<T> {
  /** Reads a value. Throws a `WireError` if the bytes are not a valid value of this type. */
  readonly read: (reader: MsgpackReader) => T;
  /** Writes a value. Throws a `RangeError` for a value that {@link read} would reject. */
  readonly write: (writer: MsgpackWriter, value: T) => void;
}

/**
 * Marks a field that may be absent. Every field added after the first release must be optional. Absent fields at the
 * end of a struct are left out. Any other absent field is written as nil.
 */
export function optional<T>(shape: Shape<T>): Shape<T | undefined> & { readonly isOptional: true } {
  return {
    isOptional: true,
    read: (reader) => (reader.isNil() ? undefined : shape.read(reader)),
    write: (writer, value) => {
      if (value === undefined) writer.nil();
      else shape.write(writer, value);
    },
  };
}

/** Describes a struct for both reading and writing. Optional fields come last. */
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

/** A list of at most `max` items. `what` names the items in the error message for a list that is too long. */
export function list<T>(item: Shape<T>, max: number, what: string): Shape<readonly T[]> {
  return {
    read: (reader) => {
      const length = reader.array(max);
      const items: T[] = [];
      for (let index = 0; index < length; index += 1) items.push(item.read(reader));
      return items;
    },
    write: (writer, items) => {
      assertSendable(items.length <= max, `${items.length} ${what}`);
      writer.list(items.length);
      for (const value of items) item.write(writer, value);
    },
  };
}

export const flag: Shape<boolean> = {
  read: (reader) => reader.bool(),
  write: (writer, value) => {
    writer.bool(value);
  },
};

/** An integer from 0 to `max`. `max` must fit into 32 bits. */
export function uintUpTo(max: number): Shape<number> {
  return {
    read: (reader) => reader.uint(max),
    write: (writer, value) => {
      writer.uint(value, max);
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
