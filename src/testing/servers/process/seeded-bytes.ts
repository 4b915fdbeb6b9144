/** The random bytes of a simulated process. The 32 bits of state behind `Math.random` would let ids collide. */

import { Buffer } from 'node:buffer';
import { createCipheriv, createHash } from 'node:crypto';

export class SeededBytes {
  readonly #seed: string;
  readonly #streams = new Map<string, { update(zeros: Buffer): Buffer }>();

  constructor(seed: string) {
    this.#seed = seed;
  }

  /** Each `purpose` has its own sequence of bytes. */
  draw(purpose: string, count: number): Buffer {
    const stream = this.#streams.getOrInsertComputed(purpose, () => {
      const key = createHash('sha256').update(`${this.#seed}/${purpose}`).digest();
      return createCipheriv('aes-256-ctr', key, Buffer.alloc(16));
    });
    return stream.update(Buffer.alloc(count));
  }
}
