/** Counts the buffer memory of all connections of a server, and closes connections if it exceeds the limit. */

/** An object that holds buffer memory, such as a connection. It can be closed to release that memory. */
export interface Holder {
  /** The number of bytes in the holder's buffers at present. */
  readonly heldBytes: number;
  /** Closes the holder, which releases its memory. */
  giveWay(): void;
}

export class HeldBytes {
  readonly #bytesMax: number;
  readonly #holders: Iterable<Holder>;
  #bytes = 0;

  constructor(bytesMax: number, holders: Iterable<Holder>) {
    this.#bytesMax = bytesMax;
    this.#holders = holders;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Adds `bytes`, which may be negative, to the total. If the total exceeds the limit, the largest holder is closed.
   */
  add(bytes: number): void {
    this.#bytes += bytes;
    if (bytes < 0) return;
    while (this.#bytes > this.#bytesMax) {
      const most = this.#largest();
      if (most === undefined) return;
      const before = this.#bytes;
      most.giveWay();
      // Stop if closing the holder has released nothing. Exceeding the limit is better than an endless loop.
      if (this.#bytes >= before) return;
    }
  }

  #largest(): Holder | undefined {
    let most: Holder | undefined;
    for (const holder of this.#holders) {
      if (holder.heldBytes > (most?.heldBytes ?? 0)) most = holder;
    }
    return most;
  }
}
