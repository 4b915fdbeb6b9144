/**
 * Limits how long callers wait for their writes while the server hangs. The writes themselves go on, as those that are
 * queued during an outage do. A server that is merely busy answers some requests, so its callers keep waiting.
 */

import { Deferred } from '../../utils/deferred.ts';
import type { Clock } from '../../registry/clock.ts';
import { answerTimeout } from '../../system/time/answer-timeout.ts';

/** How long the server may answer nothing at all before callers stop waiting for it. */
export const writeTimeoutMs = 2_000;

/**
 * The same for a write that takes an instance out of use. It is longer, because the caller is about to close its port or
 * to exit, so a queued write would come late or never.
 */
export const withdrawalTimeoutMs = 5_000;

export class WriteTimeouts {
  readonly #offers: IdleTimeout;
  readonly #withdrawals: IdleTimeout;

  constructor(clock: Clock) {
    this.#offers = new IdleTimeout(clock, writeTimeoutMs);
    this.#withdrawals = new IdleTimeout(clock, withdrawalTimeoutMs);
  }

  /** Waits for `write`, and throws its error. Resolves early if the server is silent. */
  wait(write: Promise<void>, isWithdrawal: boolean): Promise<void> {
    return (isWithdrawal ? this.#withdrawals : this.#offers).wait(write);
  }

  /** Records that the server has answered a request. */
  answered(): void {
    this.#offers.answered();
    this.#withdrawals.answered();
  }

  /** Releases all callers. Later callers do not wait either, until the server answers again. */
  end(): void {
    this.#offers.end();
    this.#withdrawals.end();
  }
}

/** The callers that give up together after `limitMs` of silence. */
class IdleTimeout {
  readonly #clock: Clock;
  readonly #limitMs: number;
  readonly #waiters = new Set<Deferred>();
  #cancel: (() => void) | undefined;
  #isOver = false;

  constructor(clock: Clock, limitMs: number) {
    this.#clock = clock;
    this.#limitMs = limitMs;
  }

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

  answered(): void {
    this.#isOver = false;
    this.#restart();
  }

  end(): void {
    this.#isOver = true;
    for (const waiter of this.#waiters) waiter.resolve();
  }

  #restart(): void {
    this.#cancel?.();
    this.#cancel =
      this.#waiters.size === 0
        ? undefined
        : answerTimeout(this.#limitMs, () => this.end(), this.#clock);
  }
}
