/** Keeps the last bytes of a script's output, and measures the size of the whole output. */

import { Buffer } from 'node:buffer';

export class OutputTail {
  readonly #bytesMax: number;
  #bytes = Buffer.alloc(0);
  #total = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** The last `bytesMax` bytes of the output, or all of it if it is shorter. */
  get bytes(): Buffer {
    return this.#bytes;
  }

  /** The number of bytes written, whether kept or not. */
  get total(): number {
    return this.#total;
  }

  /** Whether the beginning of the output is missing. */
  get isCut(): boolean {
    return this.#total > this.#bytesMax;
  }

  push(piece: Uint8Array): void {
    this.#total += piece.length;
    const last = Buffer.concat([this.#bytes, piece.subarray(-this.#bytesMax)]);
    this.#bytes = Buffer.from(last.subarray(-this.#bytesMax));
  }
}
