/**
 * Delays requests for a few turns of the event loop, if the loop may have been blocked. Meanwhile a server may have
 * stopped and closed its idle connections. A request that is written to such a connection is lost, and a write cannot
 * be sent again. Once the loop has polled, the client knows which connections are closed and which instances are gone.
 */

import { AsyncResource } from 'node:async_hooks';
import { setImmediate } from 'node:timers';

/** How long after the last known poll a client trusts its idle connections. A stopping server keeps them for 250 ms. */
const trustedMs = 200;

/** The first turn may come before any poll. The next poll may read a response, and only the third sees the close. */
const turns = 3;

export class PollGate {
  readonly #now: () => number;
  #polledAt: number;
  /** How many turns of the event loop the current poll still needs. 0 if there is no poll. */
  #turnsLeft = 0;
  /** The time at which the current poll began. */
  #checkedAt = 0;
  readonly #deferred: (() => void)[] = [];

  constructor(now: () => number) {
    this.#now = now;
    this.#polledAt = now();
  }

  /**
   * Whether a request may be sent at once. If not, pass it to {@link defer}. `isRepeatable` means that the client sends
   * the request again if its connection turns out to be closed.
   */
  isOpen(isRepeatable: boolean): boolean {
    // Requests keep their order.
    if (this.#deferred.length > 0) return false;
    if (isRepeatable) return true;
    const ageMs = this.#now() - this.#polledAt;
    // Start early, so that the requests of a busy client never wait.
    if (ageMs > trustedMs / 2 && this.#turnsLeft === 0) this.#poll();
    return ageMs <= trustedMs;
  }

  /** Calls `send` in the current async context, after the event loop has polled. */
  defer(send: () => void): void {
    const scope = new AsyncResource('PollGate');
    // A poll that began earlier does not count, because the loop may have been blocked since.
    if (this.#deferred.push(() => scope.runInAsyncScope(send)) === 1) this.#poll();
  }

  #poll(): void {
    if (this.#turnsLeft === 0) setImmediate(() => this.#turn());
    this.#turnsLeft = turns;
    this.#checkedAt = this.#now();
  }

  #turn(): void {
    this.#turnsLeft -= 1;
    if (this.#turnsLeft > 0) return void setImmediate(() => this.#turn());
    this.#polledAt = this.#checkedAt;
    for (const send of this.#deferred.splice(0)) send();
  }
}
