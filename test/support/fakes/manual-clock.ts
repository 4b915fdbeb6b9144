/** A clock for actors and timers that stands still until it is told how far to go. */

import type { TimerFunctions } from '../../../src/checks/running-check.ts';

interface Timer {
  readonly at: number;
  readonly fn: () => void;
}

export class ManualClock implements TimerFunctions {
  readonly #timers = new Map<number, Timer>();
  #ids = 0;
  #now: number;

  constructor(startsAt = 0) {
    this.#now = startsAt;
  }

  readonly now = (): number => this.#now;

  /** How many timers are armed. */
  get armed(): number {
    return this.#timers.size;
  }

  setTimeout(fn: () => void, ms: number): number {
    this.#ids += 1;
    this.#timers.set(this.#ids, { at: this.#now + ms, fn });
    return this.#ids;
  }

  clearTimeout(id: unknown): void {
    this.#timers.delete(id as number); // What setTimeout gave.
  }

  /** Runs what is due on the way, in order; promises are settled between two timers. */
  async advance(ms: number): Promise<void> {
    const until = this.#now + ms;
    await settled();
    for (;;) {
      const next = this.#nextUntil(until);
      if (next === undefined) break;
      const [id, timer] = next;
      this.#timers.delete(id);
      this.#now = timer.at;
      timer.fn();
      await settled();
    }
    this.#now = until;
  }

  #nextUntil(until: number): [number, Timer] | undefined {
    let next: [number, Timer] | undefined;
    for (const entry of this.#timers) {
      if (entry[1].at <= until && (next === undefined || entry[1].at < next[1].at)) next = entry;
    }
    return next;
  }
}

/** A turn of the event loop: all promises that were settled before have been heard of. */
export function settled(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}
