/** Reads msgpack lists and maps, and the items in them. */

import type { Bytes, Uint64 } from '../model/message.ts';
import type { MsgpackReader } from './msgpack-reader.ts';

/** Reads a list. The array grows item by item, so a forged length in the header cannot cause a large allocation. */
export function readList<T>(reader: MsgpackReader, read: (reader: MsgpackReader) => T): T[] | null {
  const length = reader.list();
  if (length < 0) return null;
  const items: T[] = [];
  for (let index = 0; index < length; index += 1) items.push(read(reader));
  return items;
}

/** Reads a map with string keys. If a key repeats, the last value wins. */
export function readMap<T>(
  reader: MsgpackReader,
  read: (reader: MsgpackReader) => T,
): Map<string, T> | null {
  const entries = reader.map();
  if (entries < 0) return null;
  const map = new Map<string, T>();
  for (let index = 0; index < entries; index += 1) map.set(reader.text(), read(reader));
  return map;
}

export function readText(reader: MsgpackReader): string {
  return reader.text();
}

export function readBytes(reader: MsgpackReader): Bytes {
  return reader.byteString();
}

export function readTime(reader: MsgpackReader): Uint64 {
  return reader.uint64();
}
