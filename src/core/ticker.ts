/** A periodic timer that is armed only while there is work. An idle process thus saves over half its CPU time. */

import type { Context } from './context.ts';
import type { Timer } from './timer.ts';

/** A timer that fires once per gossip interval. */
export class Ticker {
  readonly #timer: Timer;
  /** The time of the next tick. A random offset prevents nodes with the same start time from sending together. */
  #nextAt = 0;
  #isArmed = false;

  constructor(timer: Timer) {
    this.#timer = timer;
  }

  start(ctx: Context): void {
    this.#nextAt = ctx.now + ctx.random() * ctx.options.gossipIntervalMs;
  }

  /** Arms the next tick, unless it is armed already. */
  arm(ctx: Context): void {
    if (this.#isArmed) return;
    const { gossipIntervalMs } = ctx.options;
    if (this.#nextAt <= ctx.now) {
      const missed = Math.floor((ctx.now - this.#nextAt) / gossipIntervalMs);
      this.#nextAt += missed * gossipIntervalMs;
      // Advances to the first tick in the future. A rounding error can make a second iteration necessary.
      while (this.#nextAt <= ctx.now) this.#nextAt += gossipIntervalMs;
    }
    this.#isArmed = true;
    ctx.deadlines.arm(this.#nextAt, this.#timer);
  }

  /** Called when the timer fires. */
  fired(): void {
    this.#isArmed = false;
  }
}
