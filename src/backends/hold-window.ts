/**
 * Decides when a registry keeps entries that have vanished from the server. After a server was down or paused, it
 * expires leases even though their owners are alive. So there is a "hold window" during and shortly after an outage.
 * Entries that vanish in this window are kept until their owners have had time to write them again.
 */

import type { Clock } from '../registry/clock.ts';

export interface HoldWindowOptions {
  readonly clock: Clock;
  /** How long vanished entries are kept, so that their owners can write them to the server again. */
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
    // Treat the server as unresponsive after 1.5 renewal intervals, because two missed renewals can expire a lease.
    this.#silentAt = this.#options.clock.now() + 1.5 * nextMs;
  }

  /** Records a lost connection. Vanished entries are then kept until `holdMs` after the call of {@link back}. */
  lost(): void {
    this.#isLost = true;
  }

  /** Records that a lost connection is back. */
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
      // While the server is unavailable, vanished entries are still kept. The server's next answer restarts the timer.
      if (!this.#isAway) closed();
    });
  }

  end(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  /**
   * Whether the server is unavailable. This reads the clock instead of using a timer, because a server that resumes may
   * report deletions before a timer would fire.
   */
  get #isAway(): boolean {
    return this.#isLost || this.#options.clock.now() > this.#silentAt;
  }
}
