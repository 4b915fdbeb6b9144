/** A queue of byte strings. The queue packs the strings into large buffers, to reduce the memory overhead. */

/** Size in bytes of the length prefix (big-endian) of each byte string. */
export const lengthBytes = 4;

const blockBytes = 64 * 1024;

interface Block {
  readonly bytes: Buffer;
  /** The oldest remaining byte string starts at `begin`. The next byte string will be written at `end`. */
  begin: number;
  end: number;
}

export class Tape {
  readonly #blocks: Block[] = [];
  #length = 0;
  #bytes = 0;

  /** The number of byte strings. */
  get length(): number {
    return this.#length;
  }

  /** The total size, including the length prefixes. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The stored data, including the length prefixes. The pieces are views, not copies. */
  get pieces(): readonly Uint8Array[] {
    return this.#blocks.map(({ bytes, begin, end }) => bytes.subarray(begin, end));
  }

  /** Appends a copy of `bytes`. */
  append(bytes: Uint8Array): void {
    const size = lengthBytes + bytes.length;
    const block = this.#blockFor(size);
    block.bytes.writeUInt32BE(bytes.length, block.end);
    block.bytes.set(bytes, block.end + lengthBytes);
    block.end += size;
    this.#length += 1;
    this.#bytes += size;
  }

  /** Drops the oldest byte string, if there is one. */
  dropOldest(): void {
    const [block] = this.#blocks;
    if (block === undefined) return;
    const size = lengthBytes + block.bytes.readUInt32BE(block.begin);
    block.begin += size;
    if (block.begin === block.end) this.#blocks.shift();
    this.#length -= 1;
    this.#bytes -= size;
  }

  #blockFor(size: number): Block {
    const last = this.#blocks.at(-1);
    if (last !== undefined && last.end + size <= last.bytes.length) return last;
    const block = { bytes: Buffer.alloc(Math.max(blockBytes, size)), begin: 0, end: 0 };
    this.#blocks.push(block);
    return block;
  }
}
