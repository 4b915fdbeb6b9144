/** Request bodies that a second attempt can send again. */

import { isBytes } from '../../utils/realms.ts';

type Chunk = Uint8Array | string;

/**
 * Wraps a body that can be read only once, such as any body from `fetch`. It keeps the chunks that were read, up to
 * `bufferedBytesMax`, so that a retry can send the body from the beginning.
 */
export class ReplayableBody implements AsyncIterable<Chunk> {
  readonly #body: AsyncIterable<Chunk> | Iterable<Chunk>;
  /** The body's iterator. A body that no attempt reads stays untouched, so that the caller can still use it. */
  #source: AsyncIterator<Chunk> | Iterator<Chunk> | undefined;
  readonly #bufferedBytesMax: number;
  /**
   * The chunks read so far. After more than `bufferedBytesMax` bytes, only the latest chunk is buffered. `#bufferedFrom` is the
   * index of the first buffered chunk.
   */
  #buffered: Chunk[] = [];
  #bufferedFrom = 0;
  #bufferedBytes = 0;
  #taken = 0;
  #isDone = false;
  /** Whether the body has thrown an error or was discarded. What was read of it is then not the whole body. */
  #isCut = false;
  #pull: Promise<void> | undefined;

  constructor(body: AsyncIterable<Chunk> | Iterable<Chunk>, bufferedBytesMax: number) {
    this.#body = body;
    this.#bufferedBytesMax = bufferedBytesMax;
  }

  /** The number of chunks that were read from the source. */
  get taken(): number {
    return this.#taken;
  }

  get canReplay(): boolean {
    return !this.#isCut && this.#bufferedBytes <= this.#bufferedBytesMax;
  }

  /**
   * Whether the body is either unread or completely read. A partly read body might still grow beyond `bufferedBytesMax`,
   * and could then not be replayed.
   */
  get isUnreadOrComplete(): boolean {
    return this.#source === undefined || this.#isDone;
  }

  /** Iterates from the first chunk. This is safe even while an earlier, failed attempt is still reading the body. */
  async *[Symbol.asyncIterator](): AsyncGenerator<Chunk, void, undefined> {
    for (let at = 0; ; at += 1) {
      while (at >= this.#taken && !this.#isDone && !this.#isCut) await this.#next();
      // Throw, because undici would end a truncated body as if it were complete.
      if (this.#isCut || at < this.#bufferedFrom) throw new Error('The body cannot be sent again.');
      const chunk = this.#buffered[at - this.#bufferedFrom];
      if (chunk === undefined) return;
      yield chunk;
    }
  }

  /** Closes the original body. Call this when no attempt of the request needs the body any more. */
  async discard(): Promise<void> {
    this.#buffered = [];
    this.#isCut = true;
    if (!this.#isDone) await this.#source?.return?.();
  }

  /** Reads the next chunk. If a read is already running, waits for that read instead. */
  #next(): Promise<void> {
    this.#pull ??= this.#take().finally(() => {
      this.#pull = undefined;
    });
    return this.#pull;
  }

  async #take(): Promise<void> {
    const body = this.#body;
    try {
      this.#source ??=
        Symbol.asyncIterator in body ? body[Symbol.asyncIterator]() : body[Symbol.iterator]();
      const { done, value } = await this.#source.next();
      if (done === true) this.#isDone = true;
      // As in `for await`, a synchronous iterable may yield promises.
      else this.#buffer(await Promise.resolve(value));
    } catch (error) {
      this.#isCut = true;
      throw error;
    }
  }

  #buffer(chunk: Chunk): void {
    this.#taken += 1;
    this.#bufferedBytes += Buffer.byteLength(chunk);
    if (this.#bufferedBytes <= this.#bufferedBytesMax) {
      // Copy the bytes, because the source may fill the same buffer again.
      this.#buffered.push(isBytes(chunk) ? Buffer.from(chunk) : chunk);
    } else {
      this.#buffered = [chunk];
      this.#bufferedFrom = this.#taken - 1;
    }
  }
}

/**
 * Prepares a request body so that retries can resend it. A body that can be read only once is wrapped in
 * `ReplayableBody`. Node.js streams are the exception: they are never wrapped.
 */
export function replayable(body: unknown, bufferedBytesMax: number): unknown {
  return isOnceOnly(body) ? new ReplayableBody(body, bufferedBytesMax) : body;
}

/**
 * Whether a body that an attempt has begun to send would be the same in another attempt. A stream need not tell how
 * much was read from it, and undici encodes a form with a new boundary each time.
 */
export function canResend(body: unknown): boolean {
  return body instanceof ReplayableBody ? body.canReplay : !isStream(body) && !isForm(body);
}

/**
 * Whether the body could be sent again after aborting the current attempt. A Node.js stream cannot be sent again,
 * because undici destroys the stream on abort.
 */
export function canMove(body: unknown, isSent: boolean): boolean {
  if (body instanceof ReplayableBody) return body.canReplay && body.isUnreadOrComplete;
  return isSent ? canResend(body) : !isStream(body);
}

/** Releases a `ReplayableBody` that is no longer needed. Does nothing for a stream, because undici closes streams. */
export function discard(body: unknown): void {
  // Ignore errors from the body's source, because the request is over.
  if (body instanceof ReplayableBody) body.discard().catch(() => undefined);
}

/** Whether undici treats the body as a Node.js stream. */
export function isStream(body: unknown): body is NodeJS.ReadableStream {
  const stream = body as Partial<NodeJS.ReadableStream> | null | undefined;
  return typeof stream?.pipe === 'function' && typeof stream.on === 'function';
}

function isForm(body: unknown): boolean {
  return (body as Partial<FormData> | null | undefined)?.append !== undefined;
}

function isOnceOnly(body: unknown): body is AsyncIterable<Chunk> | Iterable<Chunk> {
  if (typeof body !== 'object' || body === null || ArrayBuffer.isView(body)) return false;
  if (isStream(body) || isForm(body)) return false;
  return Symbol.asyncIterator in body || Symbol.iterator in body;
}
