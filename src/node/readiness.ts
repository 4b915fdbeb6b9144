/** Tracks whether a node is ready, which means that it has found its cluster. Any component can delay readiness. */

import { Deferred } from '../utils/deferred.ts';

export class Readiness {
  readonly #delays = new Set<() => void>();
  /** All waits share this promise, so that an aborted one leaves nothing behind. */
  #ready: Deferred | undefined;

  get isReady(): boolean {
    return this.#delays.size === 0;
  }

  /** Delays readiness until the caller calls the returned function. That function is idempotent. */
  hold(): () => void {
    if (this.isReady) this.#ready = new Deferred();
    const release = (): void => {
      this.#delays.delete(release);
      if (this.isReady) this.#ready?.resolve();
    };
    this.#delays.add(release);
    return release;
  }

  /** Resolves when the node is ready, which is when every `hold()` has been released. */
  reached(): Promise<void> {
    return this.#ready?.promise ?? Promise.resolve();
  }
}
