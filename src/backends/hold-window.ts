/**
 * Decides when a registry keeps entries that have vanished from the server. A server that was down or paused expires
 * leases even though their owners are alive. So entries that vanish during or shortly after an outage are kept for a
 * grace period (the "hold window"), which gives their owners time to write them again.
 */

import type { Clock } from '../registry/clock.ts';

export interface HoldWindowOptions {
  readonly clock: Clock;
  /** How long the registry keeps entries that vanished from the server. Their owners can rewrite them meanwhile. */
  readonly holdMs: number;
  /** Called when the grace period (hold window) ends. Entries that the server still lacks then count as deleted. */
  closed(this: void): void;
}

export class HoldWindow {
  readonly #options: HoldWindowOptions;
  /** The server counts as unresponsive after this time. Each answer from the server moves the time forward. */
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
    // Treat 1.5 renewal intervals without an answer as an outage, because a lease can expire after two missed renewals.
    this.#silentAt = this.#options.clock.now() + 1.5 * nextMs;
  }

  /** Records a lost connection. From now until `holdMs` after the reconnect, vanished entries are kept. */
  lost(): void {
    this.#isLost = true;
  }

  /** Records that the connection to the server works again, and starts the grace period. */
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
      // If the server is unavailable, keep the vanished entries longer. The server's next answer restarts this timer.
      if (!this.#isAway) closed();
    });
  }

  end(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  /**
   * Whether the server is unavailable. This getter reads the clock, because a timer could fire too late: a server that
   * resumes after a pause may report deletions first.
   */
  get #isAway(): boolean {
    return this.#isLost || this.#options.clock.now() > this.#silentAt;
  }
}
