/** Encodes and decodes messages of the RPC protocol: a header, and a body if there is one. */

import type { Uint64 } from '../../model/messages/message.ts';
import { MsgpackReader } from '../../wire/msgpack-reader.ts';
import { MsgpackWriter } from '../../wire/msgpack-writer.ts';
import type { ValueShape } from '../../wire/shape.ts';
import { responseHeader } from './protocol.ts';

// All encoding calls share this writer. That is safe, because each call resets it and finishes synchronously.
const writer = new MsgpackWriter('rpc');

/** Encodes a value. Throws a RangeError if it cannot be sent. */
export function encodeValue<T>(shape: ValueShape<T>, value: T): Uint8Array {
  writer.reset();
  shape.write(writer, value);
  return writer.finish();
}

/** Encodes values one after another. Throws a RangeError for a value that cannot be sent. */
export function encodeValues(...values: readonly EncodedValue[]): Uint8Array {
  writer.reset();
  for (const value of values) value(writer);
  return writer.finish();
}

type EncodedValue = (writer: MsgpackWriter) => void;

/** Pairs a value with its shape (its MessagePack schema), for {@link encodeValues}. */
export function valueOf<T>(shape: ValueShape<T>, value: T): EncodedValue {
  return (to) => shape.write(to, value);
}

/** Encodes the header of a response or record. */
export function encodeHeader(seq: Uint64, error: string): Uint8Array {
  return encodeValue(responseHeader, { Seq: seq, Error: error });
}

/**
 * Decodes one MessagePack value, with at most `itemsMax` items in its lists and maps. Throws a `WireError` if the bytes
 * do not match the schema `shape`.
 */
export function decodeValue<T>(shape: ValueShape<T>, bytes: Uint8Array, itemsMax?: number): T {
  return shape.read(new MsgpackReader(bytes, 0, bytes.length, itemsMax));
}
