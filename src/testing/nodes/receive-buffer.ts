/** A kernel's receive buffer. It stores datagrams for a process, and drops new ones when it is full. */

/**
 * The bytes that each datagram uses in a Linux receive buffer, in addition to its payload. In a measurement, the
 * default buffer of 212,992 B held 92 datagrams of 1,400 B, or 256 datagrams of 60 B.
 */
const datagramOverheadBytes = 768;

export class ReceiveBuffer<T> {
  readonly bytesMax: number;
  #items: T[] = [];
  #bytes = 0;
  #dropped = 0;

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  get size(): number {
    return this.#items.length;
  }

  get dropped(): number {
    return this.#dropped;
  }

  /** Stores a datagram of size `bytes`. Returns `false` if the datagram does not fit and was dropped. */
  push(item: T, bytes: number): boolean {
    const cost = bytes + datagramOverheadBytes;
    if (this.#bytes + cost > this.bytesMax) {
      this.#dropped += 1;
      return false;
    }
    this.#bytes += cost;
    this.#items.push(item);
    return true;
  }

  /** Removes and returns all datagrams, oldest first. */
  drain(): readonly T[] {
    const items = this.#items;
    this.#items = [];
    this.#bytes = 0;
    return items;
  }
}
