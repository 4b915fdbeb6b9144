/** Request bodies that a second attempt can send again. */

import { isErrored, Readable } from 'node:stream';

type Chunk = Uint8Array | string;

/**
 * Wraps a body that can be read only once, such as any body from `fetch`. It keeps the chunks that were read, up to
 * `keptBytesMax`, so that a retry can send the body from the beginning.
 */
export class ReplayableBody implements AsyncIterable<Chunk> {
  readonly #source: AsyncIterator<Chunk> | Iterator<Chunk>;
  readonly #keptBytesMax: number;
  /**
   * The chunks read so far. After more than `keptBytesMax` bytes, only the latest chunk is kept. `#keptFrom` is the
   * index of the first kept chunk.
   */
  #kept: Chunk[] = [];
  #keptFrom = 0;
  #keptBytes = 0;
  #taken = 0;
  #isDone = false;
  #pull: Promise<void> | undefined;

  constructor(source: AsyncIterable<Chunk> | Iterable<Chunk>, keptBytesMax: number) {
    this.#source =
      Symbol.asyncIterator in source ? source[Symbol.asyncIterator]() : source[Symbol.iterator]();
    this.#keptBytesMax = keptBytesMax;
  }

  /** The number of chunks that were read from the source. */
  get taken(): number {
    return this.#taken;
  }

  get canReplay(): boolean {
    return this.#keptBytes <= this.#keptBytesMax;
  }

  /**
   * Whether the body is either unread or completely read. A partly read body might still grow beyond `keptBytesMax`,
   * and could then not be replayed.
   */
  get isAtRest(): boolean {
    return this.#taken === 0 || this.#isDone;
  }

  /** Iterates from the first chunk. This is safe even while an earlier, failed attempt is still reading the body. */
  async *[Symbol.asyncIterator](): AsyncGenerator<Chunk, void, undefined> {
    for (let at = 0; ; at += 1) {
      while (at >= this.#taken && !this.#isDone) await this.#next();
      // A body larger than `keptBytesMax` loses its early chunks. Throw, so that a truncated body is never sent.
      if (at < this.#keptFrom)
        throw new Error('The body is too long to be sent again. Raise replayBytesMax.');
      const chunk = this.#kept[at - this.#keptFrom];
      if (chunk === undefined) return;
      yield chunk;
    }
  }

  /** Closes the original body. Call this when no attempt of the request needs the body any more. */
  async discard(): Promise<void> {
    this.#kept = [];
    if (!this.#isDone) await this.#source.return?.();
  }

  /** Reads the next chunk. If a read is already running, waits for that read instead. */
  #next(): Promise<void> {
    this.#pull ??= this.#take().finally(() => {
      this.#pull = undefined;
    });
    return this.#pull;
  }

  async #take(): Promise<void> {
    const { done, value } = await this.#source.next();
    if (done === true) {
      this.#isDone = true;
      return;
    }
    this.#taken += 1;
    this.#keptBytes += typeof value === 'string' ? Buffer.byteLength(value) : value.byteLength;
    this.#kept.push(value);
    if (this.#keptBytes <= this.#keptBytesMax) return;
    this.#kept = [value];
    this.#keptFrom = this.#taken - 1;
  }
}

/**
 * Prepares a request body so that retries can resend it. A body that can be read only once is wrapped in
 * `ReplayableBody`. Node.js streams are the exception: they are never wrapped.
 */
export function replayable(body: unknown, keptBytesMax: number): unknown {
  if (isOnceOnly(body) && !isStream(body)) return new ReplayableBody(body, keptBytesMax);
  return body;
}

/** Whether the body can be sent from its beginning now. */
export function canSend(body: unknown): boolean {
  if (body instanceof ReplayableBody) return body.canReplay;
  // A stream can be sent only if nothing has been read from it yet.
  return !isStream(body) || (!Readable.isDisturbed(body) && !isErrored(body));
}

/**
 * Whether the body could be sent again after aborting the current attempt. A Node.js stream cannot be sent again,
 * because undici destroys the stream on abort.
 */
export function canMove(body: unknown): boolean {
  return body instanceof ReplayableBody ? body.canReplay && body.isAtRest : !isStream(body);
}

/** Releases a `ReplayableBody` that is no longer needed. Does nothing for a stream, because undici closes streams. */
export function discard(body: unknown): void {
  // Ignore errors from the body's source, because the request is over.
  if (body instanceof ReplayableBody) body.discard().catch(() => undefined);
}

function isStream(body: unknown): body is NodeJS.ReadableStream {
  return typeof body === 'object' && body !== null && 'pipe' in body;
}

function isOnceOnly(body: unknown): body is AsyncIterable<Chunk> | Iterable<Chunk> {
  if (typeof body !== 'object' || body === null || ArrayBuffer.isView(body)) return false;
  // FormData is iterable too, but needs no wrapper, because undici encodes it again for each attempt.
  if (Symbol.toStringTag in body && body[Symbol.toStringTag] === 'FormData') return false;
  return Symbol.asyncIterator in body || Symbol.iterator in body;
}
