/**
 * Decides when a reader keeps entries that have vanished from the server. A server that was down or paused expires the
 * leases of live owners. Entries that vanish during or soon after such an outage are held until their owners have had
 * time to write them again.
 */

import type { Clock } from '../registry/clock.ts';

export interface HoldWindowOptions {
  readonly clock: Clock;
  /** The time that owners get to write their entries again. */
  readonly holdMs: number;
  /** Called when the window closes. Entries that are still held are then really gone. */
  closed(this: void): void;
}

export class HoldWindow {
  readonly #options: HoldWindowOptions;
  /** The time from which the server counts as silent. Each answer moves it forward. */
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
    // A lease can expire after two missed renewals, so the window must open before that.
    this.#silentAt = this.#options.clock.now() + 1.5 * nextMs;
  }

  /** Records a lost connection. The window stays open until `holdMs` after {@link back}. */
  lost(): void {
    this.#isLost = true;
  }

  /** Records that a lost connection is back. */
  back(): void {
    this.#isLost = false;
    this.open();
  }

  /** Opens the window for `holdMs` from now. */
  open(): void {
    const { clock, holdMs, closed } = this.#options;
    this.end();
    this.#cancel = clock.after(holdMs, () => {
      this.#cancel = undefined;
      // If the server is still away, the window stays open, and the server's next answer restarts the timer.
      if (!this.#isAway) closed();
    });
  }

  end(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  /** Reads the clock instead of using a timer. A server that resumes may report deletions before a timer would fire. */
  get #isAway(): boolean {
    return this.#isLost || this.#options.clock.now() > this.#silentAt;
  }
}
