/**
 * Lets the main thread acknowledge batches of engine output through a counter in shared memory. A message per batch
 * would wake the engine's thread as often as network packets do.
 */

const taken = 0;
const isAwaited = 1;

export class Receipts {
  /** The shared memory, from which the other thread creates its own `Receipts`. */
  readonly shared: SharedArrayBuffer;
  readonly #cells: BigInt64Array;

  constructor(shared = new SharedArrayBuffer(2 * BigInt64Array.BYTES_PER_ELEMENT)) {
    this.shared = shared;
    this.#cells = new BigInt64Array(shared);
  }

  /** The number of the last processed batch, or 0 before the first. Batches are processed in order. */
  get taken(): number {
    return Number(Atomics.load(this.#cells, taken));
  }

  /**
   * Acknowledges all batches up to this one. The main thread calls this.
   * @returns whether the engine has asked to be notified
   */
  take(batch: number): boolean {
    Atomics.store(this.#cells, taken, BigInt(batch));
    return Atomics.exchange(this.#cells, isAwaited, 0n) === 1n;
  }

  /**
   * Asks for a notification at the next acknowledgement; called by the engine. Read {@link taken} again
   * afterwards, because an acknowledgement just before this call causes no notification.
   */
  await(): void {
    Atomics.store(this.#cells, isAwaited, 1n);
  }
}
