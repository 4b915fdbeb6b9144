/** Keeps the bytes of a `node:http` request until its response begins, so that it can go to another holder after a 421. */

/** As the default of the undici client's `replayBytesMax`, with room for the headers. */
const bytesMax = 80 * 1024;
const misdirected = /^HTTP\/1\.[01] 421/;
const statusEnd = 'HTTP/1.1 421'.length;

export class KeptRequest {
  readonly #resend: (request: Buffer) => boolean;
  /** `undefined` once the request is too long, or its response has been passed on. */
  #written: Buffer[] | undefined = [];
  #bytes = 0;
  /** The beginning of the response, while it is too short to tell the status. */
  #received: Buffer = Buffer.alloc(0);

  /** `resend` returns whether another holder gets the request. */
  constructor(resend: (request: Buffer) => boolean) {
    this.#resend = resend;
  }

  wrote(chunk: string | Buffer, encoding: BufferEncoding): void {
    if (this.#written === undefined) return;
    this.#bytes += Buffer.byteLength(chunk, encoding);
    if (this.#bytes > bytesMax) this.#written = undefined;
    // A buffer is copied, because its owner may fill it again.
    else
      this.#written.push(
        typeof chunk === 'string' ? Buffer.from(chunk, encoding) : Buffer.from(chunk),
      );
  }

  /** Takes a chunk of the response. Returns what the caller should get now, if anything. */
  screen(chunk: Buffer): Buffer | undefined {
    const received = this.#received.length === 0 ? chunk : Buffer.concat([this.#received, chunk]);
    const isShort = this.#written !== undefined && received.length < statusEnd;
    this.#received = isShort ? received : Buffer.alloc(0);
    if (isShort) return undefined;
    const isMisdirected = misdirected.test(received.toString('latin1', 0, statusEnd));
    if (isMisdirected && this.#written && this.#resend(Buffer.concat(this.#written)))
      return undefined;
    this.#written = undefined;
    return received;
  }
}
