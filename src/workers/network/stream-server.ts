/** Serves incoming TCP connections: reads one request, sends the engine's reply, and closes the connection. */

import type { DropReason } from '../../core/codec.ts';
import type { Input } from '../../core/input.ts';
import type { Output } from '../../core/output.ts';
import type { Address } from '../../model/addresses/address.ts';
import type { StreamMessage } from '../../model/messages/message.ts';
import { SlicedQueue } from '../../system/tasks/sliced-queue.ts';
import type { SlicedJob } from '../../system/tasks/sliced-queue.ts';
import { limits } from '../../wire/limits.ts';
import type { Security } from '../../wire/security.ts';
import { StreamReader } from '../../wire/stream.ts';
import type { StreamRead } from '../../wire/stream.ts';
import type { DriverTally } from '../driver-tally.ts';
import { sealed } from './sealed.ts';
import type { TetherKeeper } from './tether-keeper.ts';
import type { Connection, ConnectionListener } from './transport.ts';

/** Maximum number of incoming streams that may be open at the same time, in any state. */
export const streamsMax = 256;

/** Maximum number of bytes buffered for incomplete requests, over all streams. */
export const requestBytesMax = 64 * 1024 * 1024;

/** Maximum time spent on decoding requests in each event loop tick. Even a small request can be slow to decode. */
export const decodingSliceMs = 20;

/** Maximum number of chunks that may wait to be decoded, over all streams. */
export const chunksWaitingMax = 16_384;

type ReplyOutput = Extract<Output, { kind: 'stream-reply' }>;

export interface StreamServerOptions {
  readonly security: Security;
  readonly compressedBytesMin: number;
  /** Maximum time for serving one stream. After that, the stream is closed. */
  readonly timeoutMs: number;
  now(): number;
  readonly tally: DriverTally;
  readonly tethers: TetherKeeper;
  /** Passes a request to the engine. Do not keep `input.message` after the call, because its memory is reused. */
  request(input: Extract<Input, { kind: 'stream-request' }>): void;
  countDrop(reason: DropReason, from?: Address): void;
}

export class StreamServer {
  readonly #options: StreamServerOptions;
  readonly #streams = new Map<number, Stream>();
  readonly #queue: SlicedQueue;
  /** Caches encoded replies, because nodes that join at the same time get the same reply. */
  readonly #sealedReplies = new WeakMap<StreamMessage, Uint8Array>();
  #nextStream = 1;
  #requestBytes = 0;

  constructor(options: StreamServerOptions) {
    this.#options = options;
    this.#queue = new SlicedQueue(decodingSliceMs, () => options.now());
  }

  /** The number of streams accepted so far. */
  get served(): number {
    return this.#nextStream - 1;
  }

  /** The next time to call {@link StreamServer.expire}. This time is the deadline of the oldest stream. */
  get deadline(): number {
    for (const { deadline } of this.#streams.values()) return deadline;
    return Infinity;
  }

  accept(connection: Connection): ConnectionListener | undefined {
    if (this.#streams.size >= streamsMax) {
      this.#options.countDrop('overload');
      return undefined;
    }
    const deadline = this.#options.now() + this.#options.timeoutMs;
    const stream = new Stream(this.#nextStream, connection, deadline, this.#options.security);
    this.#nextStream += 1;
    this.#streams.set(stream.id, stream);
    return {
      data: (chunk) =>
        stream.tetherListener ? stream.tetherListener.data(chunk) : this.#data(stream, chunk),
      ended: () => (stream.tetherListener ? stream.tetherListener.ended() : this.#ended(stream)),
      closed: (failure) =>
        stream.tetherListener ? stream.tetherListener.closed(failure) : this.#closed(stream),
    };
  }

  /**
   * Sends the engine's reply, if there is one. Normally the method then closes the stream.
   * If `tether` is given, the stream stays open.
   *
   * If the stream has already closed, nothing is sent. In that case, a requested tether is reported as lost.
   */
  reply({ stream: id, message, tether }: Omit<ReplyOutput, 'kind'>): void {
    const stream = this.#streams.get(id);
    if (stream === undefined) {
      if (tether !== undefined) this.#options.tethers.lost(tether);
      return;
    }
    if (message !== null) {
      const { compressedBytesMin, tally } = this.#options;
      const security = stream.reader.replySecurity;
      // While a cluster label is being introduced (`labelStage` is set), each reply uses the label of its request.
      // Such a reply must not be cached, because the next request may have a different label.
      const isShared = security === this.#options.security;
      const bytes =
        this.#sealedReplies.get(message) ??
        sealed(message, { security, compressedBytesMin, isDialer: false });
      if (bytes === undefined) this.#options.countDrop('too-large');
      else {
        if (message.kind === 'push-pull') {
          tally.stateBytesSent.add(bytes.length);
          if (message.join && isShared) this.#sealedReplies.set(message, bytes);
        }
        stream.connection.write(bytes);
      }
    }
    if (tether === undefined) {
      stream.connection.end();
      return;
    }
    this.#forget(stream);
    stream.tetherListener = this.#options.tethers.hold(
      tether,
      stream.connection,
      stream.hasSurplus,
    );
  }

  /** Closes the streams that have timed out, typically because the peer is slow or the connection is half-open. */
  expire(now: number): void {
    for (const stream of this.#streams.values()) {
      if (stream.deadline > now) return;
      this.#forget(stream);
      stream.connection.destroy();
    }
  }

  #data(stream: Stream, chunk: Uint8Array): void {
    if (!stream.isReading) return;
    // Check the size here, because `StreamReader` cannot count the chunks that still wait in the queue.
    const isTooLarge = stream.bytes + chunk.length > limits.streamBytesMax;
    if (isTooLarge || this.#requestBytes + chunk.length > requestBytesMax) {
      this.#options.countDrop(isTooLarge ? 'too-large' : 'overload');
      this.#drop(stream);
      return;
    }
    stream.bytes += chunk.length;
    this.#requestBytes += chunk.length;
    this.#read(stream, () => stream.reader.push(chunk));
  }

  #ended(stream: Stream): void {
    if (stream.isReading) this.#read(stream, () => stream.reader.end());
  }

  /** Removes a closed stream. The removal is queued, so that the chunks already in the queue are read first. */
  #closed(stream: Stream): void {
    if (!this.#enqueue(() => this.#forget(stream))) this.#forget(stream);
  }

  #read(stream: Stream, read: () => StreamRead): void {
    const hasCapacity = this.#enqueue(() => {
      if (stream.isReading) this.#take(stream, read());
    });
    if (hasCapacity) return;
    this.#options.countDrop('overload');
    this.#drop(stream);
  }

  /** Returns `false` if the queue is full. */
  #enqueue(work: () => void): boolean {
    if (this.#queue.size >= chunksWaitingMax) return false;
    this.#queue.add(jobOf(work));
    return true;
  }

  #take(stream: Stream, read: StreamRead): void {
    switch (read.kind) {
      case 'more':
        return;
      case 'message':
        if (read.message.kind === 'push-pull') {
          this.#options.tally.stateBytesReceived.add(stream.bytes);
        }
        stream.hasSurplus = stream.bytes > stream.reader.messageBytes;
        this.#stopReading(stream);
        this.#options.request({
          kind: 'stream-request',
          stream: stream.id,
          from: stream.connection.peer,
          message: read.message,
          isMoreComing: this.#streams.get(this.served)?.isReading === true,
        });
        stream.reader.release();
        return;
      case 'failed':
        this.#options.countDrop(read.reason, stream.connection.peer);
        if (read.answer) this.#refuse(stream, read.text);
        else this.#drop(stream);
        this.#stopReading(stream);
        return;
      default:
        read satisfies never;
    }
  }

  #refuse(stream: Stream, text: string): void {
    this.reply({ stream: stream.id, message: { kind: 'error', text } });
  }

  #stopReading(stream: Stream): void {
    stream.isReading = false;
    this.#requestBytes -= stream.bytes;
    stream.bytes = 0;
  }

  #drop(stream: Stream): void {
    this.#forget(stream);
    stream.connection.destroy();
  }

  #forget(stream: Stream): void {
    if (this.#streams.delete(stream.id)) this.#stopReading(stream);
  }
}

/** Yields first, so that the work waits if the slice is used up. */
function* jobOf(work: () => void): SlicedJob {
  yield;
  work();
}

class Stream {
  readonly id: number;
  readonly connection: Connection;
  readonly deadline: number;
  readonly reader: StreamReader;
  /** The number of bytes of the request that have arrived so far. */
  bytes = 0;
  isReading = true;
  /** Whether the peer sent more bytes after its request. */
  hasSurplus = false;
  /** Receives the socket's events while the connection is a tether. */
  tetherListener: ConnectionListener | undefined;

  constructor(id: number, connection: Connection, deadline: number, security: Security) {
    this.id = id;
    this.connection = connection;
    this.deadline = deadline;
    this.reader = new StreamReader({ security, isDialer: false });
  }
}
