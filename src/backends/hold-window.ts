/**
 * Manages the "hold window": a grace period in which a registry keeps entries that have vanished from the server.
 * During an outage of the server, the leases of live processes can expire. The grace period gives those processes time
 * to write their entries again.
 */

import type { Clock } from '../registry/clock.ts';

export interface HoldWindowOptions {
  readonly clock: Clock;
  /** How long the registry keeps entries that vanished from the server, so that their owners can write them again. */
  readonly holdMs: number;
  /** Called when the hold window ends. Entries that are still missing on the server then count as deleted. */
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
    // A lease can expire after two renewal intervals. So wait only 1.5 intervals, to notice an outage in time.
    this.#silentAt = this.#options.clock.now() + 1.5 * nextMs;
  }

  /** Records a lost connection. Vanished entries are kept until `holdMs` after the end of the outage. */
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
   * Whether the server is unavailable. This getter compares times instead of using a timer. A paused server might
   * resume and report expired entries before a timer fires.
   */
  get #isAway(): boolean {
    return this.#isLost || this.#options.clock.now() > this.#silentAt;
  }
}
