/** A periodic timer that is armed only while there is work. An idle process thus saves over half its CPU time. */

import type { StepScope } from './step-scope.ts';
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

  start(ctx: StepScope): void {
    this.#nextAt = ctx.now + ctx.random() * ctx.options.gossipIntervalMs;
  }

  /** Arms the next tick, unless it is armed already. */
  arm(ctx: StepScope): void {
    if (this.#isArmed) return;
    this.#advance(ctx);
    this.#isArmed = true;
    ctx.deadlines.arm(this.#nextAt, this.#timer);
  }

  /** Called when the timer fires. */
  fired(ctx: StepScope): void {
    this.#isArmed = false;
    this.#advance(ctx);
  }

  /** Moves on to the first tick in the future. */
  #advance(ctx: StepScope): void {
    if (ctx.now < this.#nextAt) return;
    const { gossipIntervalMs } = ctx.options;
    this.#nextAt += Math.floor((ctx.now - this.#nextAt) / gossipIntervalMs) * gossipIntervalMs;
    // A rounding error can make a second iteration necessary.
    while (this.#nextAt <= ctx.now) this.#nextAt += gossipIntervalMs;
  }
}
