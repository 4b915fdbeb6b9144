/**
 * Decides when a registry keeps entries that have vanished from the server. After an outage or a pause, a server may
 * expire the leases of processes that are still alive. So the registry keeps such entries for a grace period (the "hold
 * window"). That gives the processes time to write their entries again.
 */

import type { Clock } from '../registry/clock.ts';

export interface HoldWindowOptions {
  readonly clock: Clock;
  /** How long the registry keeps entries that vanished from the server, so that their owners can write them again. */
  readonly holdMs: number;
  /** Called when the grace period ends. Entries that are still missing on the server then count as deleted. */
  closed(this: void): void;
}

export class HoldWindow {
  readonly #options: HoldWindowOptions;
  /** The deadline for the server's next answer. After this time, the server counts as unavailable. */
  #silentAt = Infinity;
  #isLost = false;
  #cancel: (() => void) | undefined;

  constructor(options: HoldWindowOptions) {
    this.#options = options;
  }

  get isOpen(): boolean {
    return this.#cancel !== undefined || this.#isAway;
  }

  /** Records that the server has answered a renewal. The next renewal follows within `nextMs`. */
  heard(nextMs: number): void {
    if (this.#isAway) this.open();
    // Assume an outage after 1.5 renewal intervals without an answer. A lease can expire after just two intervals.
    this.#silentAt = this.#options.clock.now() + 1.5 * nextMs;
  }

  /** Records a lost connection. Vanished entries are kept during the outage and the grace period that follows it. */
  lost(): void {
    this.#isLost = true;
  }

  /** Records a reconnection to the server. Starts a grace period of `holdMs`, in which vanished entries are kept. */
  back(): void {
    this.#isLost = false;
    this.open();
  }

  /** Starts a grace period (hold window) of `holdMs`, during which vanished entries are kept. */
  open(): void {
    const { clock, holdMs, closed } = this.#options;
    this.end();
    this.#cancel = clock.after(holdMs, () => {
      this.#cancel = undefined;
      // If the server is still unavailable, do not end the grace period. The server's next answer restarts this timer.
      if (!this.#isAway) closed();
    });
  }

  end(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  /**
   * Whether the server is unavailable. This getter reads the clock, because a timer could fire too late. A server that
   * resumes after a pause reports its expired entries at once, possibly before a timer would fire.
   */
  get #isAway(): boolean {
    return this.#isLost || this.#options.clock.now() > this.#silentAt;
  }
}
