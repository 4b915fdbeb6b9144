/**
 * Jute, the encoding of ZooKeeper's protocol. Integers are big-endian. Strings and byte arrays are prefixed with their
 * length.
 */

export class JuteWriter {
  readonly #parts: Buffer[] = [];

  int(value: number): this {
    const part = Buffer.alloc(4);
    part.writeInt32BE(value);
    return this.#add(part);
  }

  long(value: bigint): this {
    const part = Buffer.alloc(8);
    part.writeBigInt64BE(value);
    return this.#add(part);
  }

  flag(value: boolean): this {
    return this.#add(Buffer.of(value ? 1 : 0));
  }

  bytes(value: Uint8Array): this {
    return this.int(value.length).#add(Buffer.from(value));
  }

  text(value: string): this {
    return this.bytes(Buffer.from(value));
  }

  /** Returns the written bytes, prefixed with their length. */
  toFrame(): Buffer {
    const length = Buffer.alloc(4);
    length.writeInt32BE(this.#parts.reduce((sum, part) => sum + part.length, 0));
    return Buffer.concat([length, ...this.#parts]);
  }

  #add(part: Buffer): this {
    this.#parts.push(part);
    return this;
  }
}

/** Reads a message from a server. Throws a `RangeError` if the message is truncated. */
export class JuteReader {
  readonly #buffer: Buffer;
  #at = 0;

  constructor(buffer: Buffer) {
    this.#buffer = buffer;
  }

  int(): number {
    const value = this.#buffer.readInt32BE(this.#at);
    this.#at += 4;
    return value;
  }

  long(): bigint {
    const value = this.#buffer.readBigInt64BE(this.#at);
    this.#at += 8;
    return value;
  }

  /** Reads a byte array. A length of -1 is read as an empty array. */
  bytes(): Buffer {
    const length = Math.max(0, this.int());
    const end = this.#at + length;
    if (end > this.#buffer.length) throw new RangeError('a truncated message');
    const value = this.#buffer.subarray(this.#at, end);
    this.#at = end;
    return value;
  }

  text(): string {
    return this.bytes().toString();
  }

  texts(): readonly string[] {
    const count = Math.max(0, this.int());
    const texts: string[] = [];
    while (texts.length < count) texts.push(this.text());
    return texts;
  }
}

/** Reassembles length-prefixed frames from the chunks of a stream. */
export class Frames {
  #parts: Buffer[] = [];
  #length = 0;
  readonly #bytesMax: number;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Returns the frames that this chunk completes, without their length prefixes. */
  add(part: Buffer): readonly Buffer[] {
    this.#parts.push(part);
    this.#length += part.length;
    const frames: Buffer[] = [];
    for (;;) {
      if (this.#length < 4) return frames;
      if ((this.#parts[0]?.length ?? 0) < 4) this.#parts = [Buffer.concat(this.#parts)];
      const length = this.#parts[0]?.readInt32BE() ?? 0;
      if (length < 0 || length > this.#bytesMax) {
        const limit = `the limit is ${this.#bytesMax}`;
        throw new Error(`a message of ${length} bytes (${limit}): this may not be ZooKeeper`);
      }
      if (this.#length < 4 + length) return frames;
      const all =
        this.#parts.length === 1 ? (this.#parts[0] as Buffer) : Buffer.concat(this.#parts);
      frames.push(all.subarray(4, 4 + length));
      this.#parts = [all.subarray(4 + length)];
      this.#length -= 4 + length;
    }
  }
}
