/**
 * Limits how long callers wait for their writes while the server hangs. The writes themselves go on, as those that are
 * queued during an outage do. A server that is merely busy answers some requests, so its callers keep waiting.
 */

import { Deferred } from '../model/deferred.ts';
import type { Clock } from '../registry/clock.ts';

/** How long the server may answer nothing at all before callers stop waiting for it. */
export const patienceMs = 2_000;

export class WritePatience {
  readonly #clock: Clock;
  readonly #waiters = new Set<Deferred>();
  #cancel: (() => void) | undefined;
  #isOver = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Waits for `write`, and throws its error. Resolves early if the server is silent. */
  async wait(write: Promise<void>): Promise<void> {
    const waiter = new Deferred();
    if (this.#isOver) waiter.resolve();
    this.#waiters.add(waiter);
    if (this.#cancel === undefined) this.#restart();
    try {
      await Promise.race([write, waiter.promise]);
    } finally {
      this.#waiters.delete(waiter);
      if (this.#waiters.size === 0) this.#restart();
    }
  }

  /** Records that the server has answered a request. */
  answered(): void {
    this.#isOver = false;
    this.#restart();
  }

  /** Releases all callers. Later callers do not wait either, until the server answers again. */
  end(): void {
    this.#isOver = true;
    for (const waiter of this.#waiters) waiter.resolve();
  }

  #restart(): void {
    this.#cancel?.();
    this.#cancel =
      this.#waiters.size === 0 ? undefined : this.#clock.after(patienceMs, () => this.end());
  }
}
