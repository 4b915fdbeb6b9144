/**
 * Lets the main thread acknowledge batches of engine output through a counter in shared memory. The counter is cheaper
 * than messages: each message would wake the engine's thread, possibly once for every received packet.
 */

const taken = 0;
const isAwaited = 1;

export class Receipts {
  /** The shared memory. Pass it to the `Receipts` constructor in the other thread. */
  readonly shared: SharedArrayBuffer;
  readonly #cells: BigInt64Array;

  constructor(shared = new SharedArrayBuffer(2 * BigInt64Array.BYTES_PER_ELEMENT)) {
    this.shared = shared;
    this.#cells = new BigInt64Array(shared);
  }

  /** The sequence number of the last batch that the main thread has processed, or 0 before the first batch. */
  get taken(): number {
    return Number(Atomics.load(this.#cells, taken));
  }

  /**
   * Acknowledges the batch with the sequence number `batch`, and all earlier batches. The main thread calls this.
   * @returns whether the engine has asked to be notified of this acknowledgement
   */
  take(batch: number): boolean {
    Atomics.store(this.#cells, taken, BigInt(batch));
    return Atomics.exchange(this.#cells, isAwaited, 0n) === 1n;
  }

  /**
   * Asks for a notification when the main thread next acknowledges a batch. After this call, the engine must read
   * {@link taken} again, in case an acknowledgement arrived just before the call.
   */
  await(): void {
    Atomics.store(this.#cells, isAwaited, 1n);
  }
}
