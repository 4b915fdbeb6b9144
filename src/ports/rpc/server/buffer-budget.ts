/** Tracks the total buffer memory of a server's connections. Closes connections if the total exceeds the limit. */

/** An object, such as a connection, that holds buffer memory. Closing the object releases that memory. */
export interface Holder {
  /** The number of bytes in this object's buffers. */
  readonly bufferedBytes: number;
  /** Closes this object, so that its buffers are released. */
  giveWay(): void;
}

export class BufferBudget {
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
   * Adds `bytes` to the total. `bytes` can be negative.
   * If the total exceeds the limit, closes the holder with the most bytes, and repeats until the total fits.
   */
  add(bytes: number): void {
    this.#bytes += bytes;
    if (bytes < 0) return;
    while (this.#bytes > this.#bytesMax) {
      const most = this.#largest();
      if (most === undefined) return;
      const before = this.#bytes;
      most.giveWay();
      // Stop if closing the holder freed no memory. Otherwise this loop would never end.
      if (this.#bytes >= before) return;
    }
  }

  #largest(): Holder | undefined {
    let most: Holder | undefined;
    for (const holder of this.#holders) {
      if (holder.bufferedBytes > (most?.bufferedBytes ?? 0)) most = holder;
    }
    return most;
  }
}
