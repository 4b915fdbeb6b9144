/** Limits the work done in one event loop tick, so that expensive network requests cannot block the thread. */

import { inNextTurn } from '../../system/next-turn.ts';

/** Maximum time spent on work in one event loop tick. The remaining work waits for the next tick. */
export const tickBudgetMs = 20;

/** Maximum number of work items that may wait; further ones are rejected. */
export const workWaitingMax = 16_384;

export class TickBudget {
  readonly #now: () => number;
  #waiting: (() => void)[] = [];
  #spentMs = 0;
  #isArmed = false;

  constructor(now: () => number) {
    this.#now = now;
  }

  /**
   * Runs `work` now, or in a later tick if this tick's time budget is used up. The order of the calls is preserved.
   * @returns `false` if the work was rejected because too many items are waiting
   */
  run(work: () => void): boolean {
    if (this.#waiting.length >= workWaitingMax) return false;
    this.#arm();
    if (this.#waiting.length > 0 || this.#spentMs >= tickBudgetMs) this.#waiting.push(work);
    else this.#do(work);
    return true;
  }

  #do(work: () => void): void {
    const startedAt = this.#now();
    work();
    this.#spentMs += this.#now() - startedAt;
  }

  #arm(): void {
    if (this.#isArmed) return;
    this.#isArmed = true;
    // `setImmediate` callbacks run after Node.js has read the sockets. So the sockets are read between rounds of work.
    inNextTurn(() => {
      this.#isArmed = false;
      this.#spentMs = 0;
      const waiting = this.#waiting;
      let next = 0;
      while (next < waiting.length && this.#spentMs < tickBudgetMs) {
        this.#do(waiting[next] as () => void);
        next += 1;
      }
      this.#waiting = waiting.slice(next);
      if (this.#waiting.length > 0) this.#arm();
    });
  }
}
