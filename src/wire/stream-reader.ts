/** Reads one message from a stream. The message may be split into chunks in any way. */

import type { DropReason } from '../core/codec.ts';
import type { StreamMessage } from '../model/messages/message.ts';
import { decompress } from './compression.ts';
import { open } from './encryption.ts';
import { hasLabel, labelHeaderBytes, labelHeaderEnd, readLabel } from './label.ts';
import { limits } from './limits.ts';
import { messageTypes } from './message-types.ts';
import { MsgpackScanner } from './msgpack-scanner.ts';
import { expectedLabel, outgoing } from './security.ts';
import type { Security } from './security.ts';
import { StreamBody } from './stream-body.ts';
import { envelopeHeaderBytes, streamAssociated } from './stream-envelope.ts';
import { decodeText } from './text.ts';
import { releaseBuffer } from './spare-buffer.ts';
import { WireError, wireErrors } from './wire-error.ts';

interface StreamReaderOptions {
  readonly security: Security;
  /** Whether this node opened the connection. If so, the message is a reply, and has no label header. */
  readonly isDialer: boolean;
}

export type StreamRead =
  | { readonly kind: 'more' }
  | { readonly kind: 'message'; readonly message: StreamMessage }
  | {
      readonly kind: 'failed';
      readonly reason: DropReason;
      readonly text: string;
      /** Whether to reply with an error message before closing the stream, as Serf does for incoming streams. */
      readonly answer: boolean;
    };

const none: Uint8Array = new Uint8Array(0);
const more: StreamRead = { kind: 'more' };
const released: StreamRead = {
  kind: 'failed',
  reason: 'empty',
  text: 'the message was read before',
  answer: false,
};

/** The part of the message that the reader is currently waiting for. */
type Stage =
  | { readonly kind: 'label' }
  | { readonly kind: 'type' }
  | { readonly kind: 'envelope' }
  | { readonly kind: 'compressed'; readonly scanner: MsgpackScanner }
  | { readonly kind: 'body'; readonly body: StreamBody };

/**
 * Reads a message incrementally. Pass each chunk to `push`, until `push` returns a message or an error. The reader
 * buffers at most {@link limits.streamBytesMax} bytes, and scans each byte only once.
 */
export class StreamReader {
  readonly #security: Security;
  readonly #isDialer: boolean;
  /** The cluster label of the request. An encrypted reply includes this label in its authenticated data. */
  #label: string;
  #stage: Stage;
  #bytes: Uint8Array = none;
  #used = 0;
  /** The index in the buffer at which the current part of the message begins. */
  #start = 0;
  /** Whether `#bytes` is the result of decryption or decompression. If so, no more bytes can be added. */
  #isWhole = false;
  /** The decompressed bytes. The decoded message may share this buffer, so the buffer is kept until `release`. */
  #unfolded: Uint8Array | undefined;
  #result: StreamRead = more;
  #messageBytes: number | undefined;

  constructor(options: StreamReaderOptions) {
    this.#security = options.security;
    this.#isDialer = options.isDialer;
    this.#label = outgoing(options.security).label;
    this.#stage = { kind: options.isDialer ? 'type' : 'label' };
  }

  /** The keyring and cluster label to use for the reply. */
  get replySecurity(): Security {
    const security = this.#security;
    if (security.labelStage === undefined && this.#label === security.label) return security;
    return { ...security, label: this.#label, labelStage: undefined };
  }

  /** The size of the message as it was sent, including its label. Valid only after `push` has returned the message. */
  get messageBytes(): number {
    return this.#messageBytes ?? (this.#stage.kind === 'body' ? this.#stage.body.end : 0);
  }

  /**
   * Adds a chunk of bytes. While the message is incomplete, the result has the kind `more`. Bytes after the message are
   * ignored. Never throws. The message's payload or user state is a view of the reader's buffer, not a copy.
   */
  push(chunk: Uint8Array): StreamRead {
    return this.#attempt(() => {
      this.#append(chunk);
      const message = this.#read();
      if (message !== undefined) return { kind: 'message', message };
      // The message is incomplete. If the buffer is already decrypted or decompressed, no more bytes can follow.
      if (this.#isWhole) throw wireErrors.truncated;
      return more;
    });
  }

  /** Call this when the peer stops sending. Returns a failure if the message is still incomplete. Never throws. */
  end(): StreamRead {
    return this.#attempt(() => {
      throw this.#used === 0 ? wireErrors.empty : wireErrors.truncated;
    });
  }

  /**
   * Lets the next decompression reuse the message's buffer. Do not use any part of the message afterwards. Without
   * reuse, a flood of messages would allocate buffers faster than the garbage collector can free them.
   */
  release(): void {
    if (this.#result.kind === 'message') this.#result = released;
    if (this.#unfolded !== undefined) releaseBuffer(this.#unfolded);
    this.#unfolded = undefined;
  }

  #attempt(read: () => StreamRead): StreamRead {
    if (this.#result.kind !== 'more') return this.#result;
    try {
      this.#result = read();
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      const { reason, message: text } = error;
      this.#result = { kind: 'failed', reason, text, answer: this.#isAnswered(reason) };
    }
    const result = this.#result;
    if (result.kind !== 'more') this.#bytes = none;
    if (result.kind === 'failed') this.release();
    return result;
  }

  /**
   * Whether to send the peer an error reply. Like Serf, Folkmoot sends this reply if it cannot decrypt or decompress
   * the request. Unlike Serf, it also answers a wrong label, so that the peer does not mistake this cluster for a dead
   * address and start a cluster of its own. Folkmoot sends no reply if the message body is invalid.
   */
  #isAnswered(reason: DropReason): boolean {
    if (this.#isDialer || this.#used === 0) return false;
    if (this.#stage.kind !== 'label') return this.#stage.kind !== 'body';
    // A header with an empty label is malformed, and does not come from another cluster.
    return reason === 'label' && !(hasLabel(this.#bytes) && this.#label === '');
  }

  #read(): StreamMessage | undefined {
    for (;;) {
      const { kind } = this.#stage;
      if (kind === 'body') return this.#stage.body.read(this.#bytes, this.#used);
      const isDone = this.#readStage(kind);
      if (!isDone) return undefined;
    }
  }

  /** Reads the current part of the message and moves to the next stage. Returns `false` if the part is incomplete. */
  #readStage(kind: Exclude<Stage['kind'], 'body'>): boolean {
    switch (kind) {
      case 'label':
        return this.#readLabel();
      case 'type':
        return this.#readType();
      case 'envelope':
        return this.#readEnvelope();
      case 'compressed':
        return this.#readCompressed();
      default:
        return kind satisfies never;
    }
  }

  #readLabel(): boolean {
    if (this.#used === 0) return false;
    const isLabelled = hasLabel(this.#bytes);
    const end = isLabelled ? labelHeaderEnd(this.#bytes, this.#used) : 0;
    if (end === undefined || end > this.#used) return false;
    // Keep the peer's label even if it is wrong. The peer can decrypt the error reply only with its own label.
    this.#label = isLabelled ? decodeText(this.#bytes, labelHeaderBytes, end) : '';
    this.#start = readLabel(this.#bytes, this.#used, expectedLabel(this.#security, isLabelled));
    this.#stage = { kind: 'type' };
    return true;
  }

  #readType(): boolean {
    if (this.#start >= this.#used) return false;
    const isEncrypted = this.#bytes[this.#start] === messageTypes.encrypt;
    const { keyring, keyStage } = this.#security;
    if (isEncrypted && keyring === undefined) throw wireErrors.encrypted;
    if (!isEncrypted && keyring !== undefined && keyStage === undefined)
      throw wireErrors.notEncrypted;
    this.#stage = isEncrypted ? { kind: 'envelope' } : this.#plainStage();
    return true;
  }

  #readEnvelope(): boolean {
    const { keyring } = this.#security;
    const start = this.#start;
    const textStart = start + envelopeHeaderBytes;
    if (textStart > this.#used || keyring === undefined) return false;
    const length = new DataView(this.#bytes.buffer, this.#bytes.byteOffset).getUint32(start + 1);
    if (length > limits.streamEncryptedBytesMax) throw wireErrors.tooLarge;
    const end = textStart + length;
    if (end > this.#used) return false;
    const associated = streamAssociated(length, this.#label);
    this.#messageBytes = end;
    this.#replace(open(keyring, this.#bytes, { start: textStart, end }, associated));
    this.#stage = this.#plainStage();
    return true;
  }

  #plainStage(): Stage {
    if (this.#bytes[this.#start] !== messageTypes.compress) {
      return { kind: 'body', body: new StreamBody(this.#start) };
    }
    return { kind: 'compressed', scanner: new MsgpackScanner(this.#start + 1) };
  }

  #readCompressed(): boolean {
    if (this.#stage.kind !== 'compressed') return false;
    const { scanner } = this.#stage;
    if (!scanner.scan(this.#bytes, this.#used)) {
      if (scanner.position > limits.streamBytesMax) throw wireErrors.tooLarge;
      return false;
    }
    const { streamBytesMax: bytesMax } = limits;
    const range = { start: this.#start, end: scanner.position, bytesMax };
    this.#messageBytes ??= range.end;
    this.#unfolded = decompress(this.#bytes, range);
    this.#replace(this.#unfolded);
    const nodesMax = (range.end - range.start) / limits.packedNodeBytesMin;
    this.#stage = { kind: 'body', body: new StreamBody(0, nodesMax) };
    return true;
  }

  #replace(bytes: Uint8Array): void {
    if (bytes.length === 0) throw wireErrors.empty;
    this.#bytes = bytes;
    this.#used = bytes.length;
    this.#start = 0;
    this.#isWhole = true;
  }

  /** Appends a chunk to the buffer, which doubles in size when full. The first chunk is used without copying. */
  #append(chunk: Uint8Array): void {
    const needed = this.#used + chunk.length;
    if (needed > limits.streamBytesMax) throw wireErrors.tooLarge;
    if (this.#used === 0) this.#bytes = chunk;
    else {
      if (needed > this.#bytes.length) this.#grow(needed);
      this.#bytes.set(chunk, this.#used);
    }
    this.#used = needed;
  }

  #grow(needed: number): void {
    const size = Math.min(Math.max(needed, 2 * this.#bytes.length), limits.streamBytesMax);
    const grown = new Uint8Array(size);
    grown.set(this.#bytes.subarray(0, this.#used));
    this.#bytes = grown;
  }
}
