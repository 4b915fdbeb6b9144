/**
 * Encodes and decodes the values of the RPC protocol. Structs are maps with sorted keys, as Go
 * writes them. Fields that are missing or nil are decoded as zero values, as in Go.
 */

import type { Bytes, Uint64 } from '../../model/message.ts';
import { shownMap } from '../../streams/json.ts';
import { encodeKey } from '../../wire/fields.ts';
import { goStruct } from '../../wire/go-struct.ts';
import type { MsgpackReader } from '../../wire/msgpack-reader.ts';
import type { MsgpackWriter } from '../../wire/msgpack-writer.ts';

export interface ValueShape<T> {
  /** Returns the default for a field that was not sent (Go's zero value). */
  zero(): T;
  write(writer: MsgpackWriter, value: T): void;
  /** Decodes a value. Throws a `WireError` if the data does not match this schema. */
  read(reader: MsgpackReader): T;
}

/** The TypeScript type of the values that a `ValueShape` encodes and decodes. */
export type ValueOf<S> = S extends ValueShape<infer T> ? T : never;

export const text: ValueShape<string> = {
  zero: () => '',
  write: (writer, value) => writer.text(value),
  read: (reader) => reader.text(),
};

/** The schema of a byte string. MessagePack's nil is decoded as `null`. */
export const bytes: ValueShape<Bytes | null> = {
  zero: () => null,
  write: (writer, value) => writer.bytes(value),
  read: (reader) => reader.bytesOrNull(),
};

export const bool: ValueShape<boolean> = {
  zero: () => false,
  write: (writer, value) => writer.bool(value),
  read: (reader) => reader.bool(),
};

export const uint64: ValueShape<Uint64> = {
  zero: () => 0,
  write: (writer, value) => writer.uint64(value),
  read: (reader) => reader.uint64(),
};

export const int64: ValueShape<Uint64> = {
  zero: () => 0,
  write: (writer, value) => writer.int64(value),
  read: (reader) => reader.int64(),
};

/** The schema of a small signed integer, such as a count or a port. It is decoded as a `number`. */
export const int: ValueShape<number> = {
  zero: () => 0,
  write: (writer, value) => writer.int64(value),
  read: (reader) => reader.int(),
};

export const float: ValueShape<number> = {
  zero: () => 0,
  write: (writer, value) => writer.float(value),
  read: (reader) => reader.float(),
};

/** The schema of an optional field. A missing field is decoded as `undefined`, not as Go's zero value. */
export function optional<T>(shape: ValueShape<T>): ValueShape<T | undefined> {
  return {
    zero: () => undefined,
    write: (writer, value) => (value === undefined ? writer.nil() : shape.write(writer, value)),
    read: (reader) => (reader.isNil() ? undefined : shape.read(reader)),
  };
}

/** The schema of a list. MessagePack's nil is decoded as `null`. */
export function list<T>(item: ValueShape<T>): ValueShape<readonly T[] | null> {
  return {
    zero: () => null,
    write(writer, value) {
      if (value === null) return writer.nil();
      writer.list(value.length);
      for (const each of value) item.write(writer, each);
      return undefined;
    },
    read(reader) {
      const length = reader.list();
      if (length < 0) return null;
      const items: T[] = [];
      for (let index = 0; index < length; index += 1) items.push(item.read(reader));
      return items;
    },
  };
}

/**
 * The schema of a map with string keys. MessagePack's nil is decoded as `null`.
 * The result is a `Map`, because an untrusted key such as `__proto__` would be unsafe in a plain object.
 */
export function textMap<T>(item: ValueShape<T>): ValueShape<ReadonlyMap<string, T> | null> {
  return {
    zero: () => null,
    write(writer, value) {
      if (value === null) return writer.nil();
      writer.map(value.size);
      for (const [key, each] of value) {
        writer.text(key);
        item.write(writer, each);
      }
      return undefined;
    },
    read(reader) {
      const entries = reader.map();
      if (entries < 0) return null;
      const map = new Map<string, T>();
      for (let index = 0; index < entries; index += 1) {
        const key = reader.text();
        map.set(key, item.read(reader));
      }
      return shownMap(map);
    },
  };
}

/** The schema of a Go struct. List the fields in the order in which Go declares them. */
export function struct<T extends object>(shapes: {
  readonly [Name in keyof T]: ValueShape<T[Name]>;
}): ValueShape<Readonly<T>> {
  const declared = Object.entries<ValueShape<unknown>>(shapes);
  const sorted = declared
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, shape]) => ({ name, key: encodeKey(name), shape }));
  const zero = Object.fromEntries(declared.map(([name, shape]) => [name, shape.zero()]));
  const fields = declared.map(
    ([name, shape]) => [name, [name, shape.read.bind(shape), zero[name]]] as const,
  );
  return {
    zero: () => zero as T,
    write(writer, value) {
      writer.map(sorted.length);
      for (const { name, key, shape } of sorted) {
        writer.plain(key);
        shape.write(writer, (value as Record<string, unknown>)[name]);
      }
    },
    read: goStruct(Object.fromEntries(fields)) as ValueShape<T>['read'],
  };
}
