/**
 * Reads and writes memberlist's `compress` messages, for packets and streams. Such a message is a type byte and the
 * struct `{Algo, Buf}`, where `Buf` holds another message in compressed form.
 */

import { decodeLzw } from './lzw-decoder.ts';
import { encodeLzw } from './lzw-encoder.ts';
import { messageTypes } from './message-types.ts';
import { MsgpackReader } from './msgpack-reader.ts';
import { MsgpackWriter } from './msgpack-writer.ts';
import { bytesOrNull, uint8 } from './shape.ts';
import { goStruct, named, writeTyped } from './struct.ts';
import { assertSendable, wireErrors } from './wire-error.ts';

const compressShape = goStruct({
  algorithm: named('Algo', uint8),
  // A view is enough, because the bytes are decompressed at once.
  packed: named('Buf', { ...bytesOrNull, read: (reader) => reader.bytesView() }),
});
/** The id of LZW, memberlist's only algorithm. */
const lzwAlgorithm = 0;
/** The size of a `compress` message without the value of `Buf`. */
const headBytes = 12;
const scratch = new MsgpackWriter();

/** Compresses a message for a stream, even if the result is longer than the original. */
export function compress(message: Uint8Array): Uint8Array {
  // Refuse an empty message, because an empty `compress` message would crash a Serf agent.
  assertSendable(message.length > 0, 'an empty message to compress');
  // LZW needs at most 12 bits per input byte, so twice the input size is always enough.
  const packed = pack(message, 2 * message.length + 16);
  assertSendable(packed !== undefined, 'LZW took more room than it can');
  return packed;
}

/** Compresses a message for a packet. Returns `undefined` if compression would not make the message shorter. */
export function compressIfShorter(message: Uint8Array): Uint8Array | undefined {
  const packedBytesMax = message.length - headBytes;
  if (packedBytesMax <= 0) return undefined;
  const packed = pack(message, packedBytesMax);
  return packed !== undefined && packed.length < message.length ? packed : undefined;
}

function pack(message: Uint8Array, packedBytesMax: number): Uint8Array | undefined {
  const packed = encodeLzw(message, packedBytesMax);
  if (packed === undefined) return undefined;
  scratch.reset();
  writeTyped(scratch, messageTypes.compress, compressShape, { algorithm: lzwAlgorithm, packed });
  return scratch.finish();
}

/**
 * Decompresses the `compress` message in `bytes[start, end)`. The range begins with the type byte. Throws a `WireError`
 * if the result is empty or larger than `bytesMax`.
 */
export function decompress(
  bytes: Uint8Array,
  range: { readonly start: number; readonly end: number; readonly bytesMax: number },
): Uint8Array {
  const reader = new MsgpackReader(bytes, range.start + 1, range.end);
  const { algorithm, packed } = compressShape.read(reader);
  if (algorithm !== lzwAlgorithm || packed === null) throw wireErrors.compression;
  const message = decodeLzw(packed, { start: 0, end: packed.length, bytesMax: range.bytesMax });
  if (message.length === 0) throw wireErrors.empty;
  return message;
}
