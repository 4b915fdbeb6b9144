/**
 * Decides when a reader must not believe that an entry is gone. A server that was away or stood still ends the
 * leases of owners that live, so what vanishes then, or soon after, is held until they had time to write it again.
 */

import type { Clock } from '../registry/clock.ts';

export interface HoldWindowOptions {
  readonly clock: Clock;
  /** How long owners have to write their entries again. */
  readonly holdMs: number;
  /** Called when what is still held is really gone. */
  closed(this: void): void;
}

export class HoldWindow {
  readonly #options: HoldWindowOptions;
  /** When the server counts as silent, unless it answers before. */
  #silentAt = Infinity;
  #isLost = false;
  #cancel: (() => void) | undefined;

  constructor(options: HoldWindowOptions) {
    this.#options = options;
  }

  get isOpen(): boolean {
    return this.#cancel !== undefined || this.#isAway;
  }

  /** Notes that the server has answered a renewal, and is asked again within `nextMs`. */
  heard(nextMs: number): void {
    if (this.#isAway) this.open();
    // A lease can run out after two missed renewals, so a reader has to doubt before that.
    this.#silentAt = this.#options.clock.now() + 1.5 * nextMs;
  }

  /** Keeps the window open until `open` is called. */
  lost(): void {
    this.#isLost = true;
  }

  /** Notes that a lost connection is back. */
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
      // Otherwise the server's next answer opens it again.
      if (!this.#isAway) closed();
    });
  }

  end(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  /** By the clock, not by a timer: the deletions of a server that wakes up may come before any timeout. */
  get #isAway(): boolean {
    return this.#isLost || this.#options.clock.now() > this.#silentAt;
  }
}
