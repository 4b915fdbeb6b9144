import type { CloseReason } from './close-reason.ts';

type Callback = (reason: CloseReason) => void;

/**
 * Tells short-lived objects, such as ports, that the node has closed. They must not wait for `node.closed`: a promise
 * cannot drop a callback, so the node would keep each of them in memory for the rest of its life.
 */
export class CloseCallbacks {
  readonly #owners = new Set<WeakRef<object>>();
  readonly #callbacks = new WeakMap<object, Callback>();
  readonly #collected = new FinalizationRegistry<WeakRef<object>>((known) =>
    this.#owners.delete(known),
  );
  #reason: CloseReason | undefined;

  constructor(closed: Promise<CloseReason>) {
    void closed.then((reason) => this.#run(reason)); // `node.closed` never rejects.
  }

  /**
   * Calls `callback` when the node has closed, unless `owner` has been collected by then. An owner that is in use is
   * never collected: a server is held by its socket, and a subscriber by its source. Each owner has one callback.
   */
  add(owner: object, callback: Callback): void {
    const reason = this.#reason;
    if (reason !== undefined) return queueMicrotask(() => callback(reason));
    const known = new WeakRef(owner);
    this.#owners.add(known);
    this.#collected.register(owner, known);
    this.#callbacks.set(owner, callback);
  }

  #run(reason: CloseReason): void {
    this.#reason = reason;
    for (const known of this.#owners) {
      const owner = known.deref();
      if (owner !== undefined) this.#callbacks.get(owner)?.(reason);
    }
    this.#owners.clear();
  }
}
