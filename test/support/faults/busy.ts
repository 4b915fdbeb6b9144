/** Blocks a thread. What a thread does to a node while it computes is in `node/busy-main-thread.test.ts`. */

/** Keeps the event loop from turning for `ms`, and leaves the processor to other tests. */
export function blockFor(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}
