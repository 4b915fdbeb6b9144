/** Reads the body of a stream message incrementally. The bytes must already be decrypted and decompressed. */

import type { NodeEntry, StreamMessage } from '../model/messages/message.ts';
import { limits } from './limits.ts';
import * as shapes from './memberlist-messages.ts';
import { messageTypes } from './message-types.ts';
import { MsgpackReader } from './msgpack-reader.ts';
import { MsgpackScanner } from './msgpack-scanner.ts';
import type { ValueOf } from './shape.ts';
import { wireErrors } from './wire-error.ts';

type PushPullHeader = ValueOf<typeof shapes.pushPullHeader>;

/**
 * Reads one stream message. The message has no length prefix, so the reader scans the bytes to find the end. Whenever
 * more bytes arrive, append them to the buffer and call {@link read} again. No byte is scanned twice.
 */
export class StreamBody {
  /** The index of the next msgpack value to decode. */
  #at: number;
  readonly #start: number;
  readonly #nodesMax: number;
  #scanner: MsgpackScanner;
  #header: PushPullHeader | undefined;
  #userBytes: number | undefined;
  /** The byte offset of the first node entry in a push/pull message. */
  #nodesAt = 0;
  #nodesSeen = 0;

  /**
   * `nodesMax` is the maximum number of nodes in a push/pull message. For a highly compressed message, the caller
   * passes a lower maximum, to stop decompression bombs.
   */
  constructor(start: number, nodesMax: number = limits.streamNodesMax) {
    this.#start = start;
    this.#nodesMax = nodesMax;
    this.#at = start + 1;
    this.#scanner = new MsgpackScanner(this.#at);
  }

  /** The index of the first byte after the message. Valid only after {@link read} has returned the message. */
  get end(): number {
    return this.#at + (this.#userBytes ?? this.#header?.userBytes ?? 0);
  }

  /** Returns the message, or `undefined` if `bytes[0, end)` is incomplete. Throws a `WireError` for invalid bytes. */
  read(bytes: Uint8Array, end: number): StreamMessage | undefined {
    if (this.#start >= end) return undefined;
    switch (bytes[this.#start]) {
      case messageTypes.ping:
        return this.#value(bytes, end, shapes.ping.read);
      case messageTypes.ack:
        return this.#value(bytes, end, shapes.ack.read);
      case messageTypes.error:
        return this.#value(bytes, end, shapes.error.read);
      case messageTypes.user:
        return this.#userMessage(bytes, end);
      case messageTypes.pushPull:
        return this.#pushPull(bytes, end);
      default:
        throw wireErrors.unknownType;
    }
  }

  #userMessage(bytes: Uint8Array, end: number): StreamMessage | undefined {
    this.#userBytes ??= this.#value(bytes, end, readUserHeader);
    if (this.#userBytes === undefined) return undefined;
    const payload = this.#rest(bytes, end, this.#userBytes);
    return payload === undefined ? undefined : { kind: 'user', payload };
  }

  #pushPull(bytes: Uint8Array, end: number): StreamMessage | undefined {
    if (this.#header === undefined) {
      this.#header = this.#value(bytes, end, readPushPullHeader);
      this.#nodesAt = this.#at;
    }
    if (this.#header === undefined) return undefined;
    const { join, nodeCount, userBytes } = this.#header;
    if (nodeCount > this.#nodesMax) throw wireErrors.tooLarge;
    for (; this.#nodesSeen < nodeCount; this.#nodesSeen += 1) {
      if (!this.#isThere(bytes, end)) return undefined;
      this.#advance();
    }
    const userState = this.#rest(bytes, end, userBytes);
    if (userState === undefined) return undefined;
    return { kind: 'push-pull', join, nodes: this.#nodes(bytes, nodeCount), userState };
  }

  /**
   * Decodes the node entries of a push/pull message. Decoding can make an entry a hundred times larger. The reader
   * therefore waits for all entries before decoding, so that an unfinished stream uses little memory.
   */
  #nodes(bytes: Uint8Array, count: number): NodeEntry[] {
    const nodes: NodeEntry[] = [];
    let at = this.#nodesAt;
    while (nodes.length < count) {
      const reader = new MsgpackReader(bytes, at, this.#at);
      nodes.push(shapes.nodeEntry.read(reader));
      at = reader.position;
    }
    return nodes;
  }

  #value<T>(bytes: Uint8Array, end: number, read: (reader: MsgpackReader) => T): T | undefined {
    if (!this.#isThere(bytes, end)) return undefined;
    const value = read(new MsgpackReader(bytes, this.#at, this.#scanner.position));
    this.#advance();
    return value;
  }

  /** Whether the next msgpack value has arrived completely. */
  #isThere(bytes: Uint8Array, end: number): boolean {
    if (this.#scanner.scan(bytes, end)) return true;
    if (this.#scanner.position > limits.streamBytesMax) throw wireErrors.tooLarge;
    return false;
  }

  #advance(): void {
    this.#at = this.#scanner.position;
    this.#scanner = new MsgpackScanner(this.#at);
  }

  /**
   * Returns the last `length` bytes of the message, or `undefined` if some are still missing. The result is a view and
   * not a copy, because it can be many megabytes long. Do not keep the view, because its memory is reused.
   */
  #rest(bytes: Uint8Array, end: number, length: number): Uint8Array | undefined {
    if (this.#at + length > end) return undefined;
    return new Uint8Array(bytes.buffer, bytes.byteOffset + this.#at, length);
  }
}

function readPushPullHeader(reader: MsgpackReader): PushPullHeader {
  const header = shapes.pushPullHeader.read(reader);
  requireCount(header.nodeCount, limits.streamNodesMax);
  requireCount(header.userBytes, limits.streamUserBytesMax);
  return header;
}

/** Returns the size of the payload that follows the header. */
function readUserHeader(reader: MsgpackReader): number {
  const { userBytes } = shapes.userHeader.read(reader);
  requireCount(userBytes, limits.streamUserBytesMax);
  return userBytes;
}

function requireCount(count: number, max: number): void {
  if (count < 0) throw wireErrors.malformed;
  if (count > max) throw wireErrors.tooLarge;
}
