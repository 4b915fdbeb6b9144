/**
 * Encodes and decodes UDP packets. The layers, from the outside in, are the label, encryption and the checksum. Inside
 * these layers, compressed messages and compound messages can be nested in any order.
 */

import { crc32 } from 'node:zlib';

import type { DropReason } from '../core/codec.ts';
import { joinInto } from '../utils/bytes.ts';
import type { PacketMessage } from '../model/messages/message.ts';
import { readCompound } from './compound.ts';
import { compressIfShorter, decompress } from './compression.ts';
import { open, seal, sealedBytes } from './encryption.ts';
import type { EncryptionVersion } from './encryption.ts';
import { hasLabel, labelBytes, labelledBytes, readLabel, writeLabel } from './label.ts';
import { limits } from './limits.ts';
import { readPacketMessage } from './memberlist-reader.ts';
import { messageBytes } from './message-bytes.ts';
import { messageTypes } from './message-types.ts';
import { expectedLabel, outgoing } from './security.ts';
import type { Security } from './security.ts';
import { encodeText } from './text.ts';
import { releaseBuffer } from './spare-buffer.ts';
import { assertSendable, dropReasonOf, WireError, wireErrors } from './wire-error.ts';

export interface SealPacketOptions {
  readonly security: Security;
  /** Whether to compress the message. The compressed form is used only if it is shorter. */
  readonly compression: boolean;
  /** Whether to add a CRC-32 checksum. Add a checksum only for peers known to support memberlist's protocol 5. */
  readonly checksum: boolean;
  /** A fixed nonce of 12 bytes, for tests. By default, the nonce is random. */
  readonly nonce?: Uint8Array;
  /** The version of memberlist's encryption format. The default is 1, which Serf uses. */
  readonly encryptionVersion?: EncryptionVersion;
}

/** A decoded packet: its messages in order, and the reason for each part that was dropped. */
export interface OpenedPacket {
  readonly messages: readonly PacketMessage[];
  readonly drops: readonly DropReason[];
}

const checksumBytes = 5;

/** Compresses, encrypts and labels an encoded message to make a packet. Throws a `RangeError` for an empty message. */
export function sealPacket(message: Uint8Array, options: SealPacketOptions): Uint8Array {
  assertSendable(message.length > 0, 'an empty packet');
  const security = outgoing(options.security);
  const body = (options.compression ? compressIfShorter(message) : undefined) ?? message;
  const text = options.checksum ? [checksumOf(body), body] : [body];
  const label = labelBytes(security.label);
  const textBytes = body.length + (options.checksum ? checksumBytes : 0);
  if (security.keyring === undefined) return joinText(label, text, textBytes);
  const version = options.encryptionVersion ?? 1;
  const nonce = options.nonce ?? security.keyring.nonce();
  const bytes = new Uint8Array(labelledBytes(label) + sealedBytes(textBytes, version));
  const start = writeLabel(bytes, label);
  seal(security.keyring.primary, text, { bytes, start }, { version, nonce, associated: label });
  return bytes;
}

/**
 * Decodes a received packet. Never throws. An unreadable packet is dropped, and the result says why. In a compound
 * message, only the unreadable parts are dropped.
 */
export function openPacket(bytes: Uint8Array, security: Security): OpenedPacket {
  const unpacker = new Unpacker();
  try {
    const text = readEnvelope(bytes, security);
    const start = readChecksum(text.bytes, text.start);
    unpacker.unpack(text.bytes, start, text.bytes.length, 0);
  } catch (error) {
    unpacker.drops.push(dropReasonOf(error));
  }
  return unpacker;
}

function joinText(label: Uint8Array, text: readonly Uint8Array[], textBytes: number): Uint8Array {
  const [only] = text;
  if (label.length === 0 && text.length === 1 && only !== undefined) return only;
  const bytes = messageBytes(labelledBytes(label) + textBytes);
  return joinInto(bytes, text, writeLabel(bytes, label));
}

function checksumOf(body: Uint8Array): Uint8Array {
  const crc = crc32(body);
  return Uint8Array.of(messageTypes.checksum, crc >>> 24, crc >>> 16, crc >>> 8, crc);
}

interface Text {
  readonly bytes: Uint8Array;
  readonly start: number;
}

function readEnvelope(bytes: Uint8Array, security: Security): Text {
  if (bytes.length === 0) throw wireErrors.empty;
  if (bytes.length > limits.packetBytesMax) throw wireErrors.tooLarge;
  const label = expectedLabel(security, hasLabel(bytes));
  const start = readLabel(bytes, bytes.length, label);
  if (security.keyring === undefined) return { bytes, start };
  try {
    // An encrypted packet starts with the encryption version, 0 or 1. A first byte above 1 indicates plaintext.
    if ((bytes[start] ?? 0) > 1) throw wireErrors.notEncrypted;
    const range = { start, end: bytes.length };
    return { bytes: open(security.keyring, bytes, range, encodeText(label)), start: 0 };
  } catch (error) {
    if (security.keyStage === undefined || !(error instanceof WireError)) throw error;
    return { bytes, start };
  }
}

/** Verifies the checksum, if there is one, and returns where the message starts. */
function readChecksum(bytes: Uint8Array, start: number): number {
  const bodyStart = start + checksumBytes;
  if (bytes[start] !== messageTypes.checksum || bodyStart > bytes.length) return start;
  const stated = new DataView(bytes.buffer, bytes.byteOffset).getUint32(start + 1);
  if (crc32(bytes.subarray(bodyStart)) !== stated) throw wireErrors.checksum;
  return bodyStart;
}

/** Unpacks nested `compound` and `compress` messages, and enforces the limits for one packet. */
class Unpacker implements OpenedPacket {
  readonly messages: PacketMessage[] = [];
  readonly drops: DropReason[] = [];
  #budget: number = limits.packetDecompressedBytesMax;
  #parts = 0;

  unpack(bytes: Uint8Array, start: number, end: number, nesting: number): void {
    if (this.#parts >= limits.packetPartsMax) {
      // The packet has too many parts. Report this error only once, and ignore the rest of the packet.
      if (this.#parts === limits.packetPartsMax) this.drops.push('too-large');
      this.#parts = limits.packetPartsMax + 1;
      return;
    }
    this.#parts += 1;
    try {
      this.#read(bytes, start, end, nesting);
    } catch (error) {
      this.drops.push(dropReasonOf(error));
    }
  }

  #read(bytes: Uint8Array, start: number, end: number, nesting: number): void {
    const type = start < end ? bytes[start] : undefined;
    if (type !== messageTypes.compound && type !== messageTypes.compress) {
      this.messages.push(readPacketMessage(bytes, start, end));
      return;
    }
    if (nesting >= limits.packetNestingMax) throw wireErrors.tooNested;
    if (type === messageTypes.compress) {
      const inner = decompress(bytes, { start, end, bytesMax: this.#budget });
      this.#budget -= inner.length;
      this.unpack(inner, 0, inner.length, nesting + 1);
      // The buffer `inner` can be reused, because the decoded messages share no memory with it.
      releaseBuffer(inner);
      return;
    }
    const lost = readCompound(bytes, { start, end }, (partStart, partEnd) => {
      this.unpack(bytes, partStart, partEnd, nesting + 1);
    });
    if (lost > 0) throw wireErrors.truncated;
  }
}
