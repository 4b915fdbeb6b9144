/** The clock of one simulated machine. It has an offset and a rate of its own, and it may jump. */

/**
 * Virtual times are multiples of this many milliseconds, so that sums with current Unix times are
 * exact.
 */
export const timeQuantumMs = 1 / 64;

/** Rounds a duration or time up to the quantum. */
export function quantise(ms: number): number {
  return Math.ceil(ms / timeQuantumMs) * timeQuantumMs;
}

/** 1 January 2026. Clocks start there, so that calculations are tested with realistic timestamps. */
export const epochMs = Date.UTC(2026, 0, 1);

export class NodeClock {
  #base: number;
  #since = 0;
  #rate = 1;
  #latest: number;

  constructor(offsetMs: number) {
    this.#base = epochMs + quantise(offsetMs);
    this.#latest = this.#base;
  }

  /**
   * The time that a driver reads at virtual time `time`. An engine must never see time go backwards. After a backward
   * jump, the reading therefore stands still until the clock has caught up.
   */
  read(time: number): number {
    const reading = this.wall(time);
    if (reading > this.#latest) this.#latest = reading;
    return this.#latest;
  }

  /** Resets the reading for a new process, which may see an earlier time than the previous process did. */
  forget(now: number): void {
    this.#latest = this.wall(now);
  }

  /** The raw time of the clock. Unlike {@link read}, it goes down after a backward jump. */
  wall(time: number): number {
    return this.#base + (time - this.#since) * this.#rate;
  }

  /** The first virtual time, not before `now`, at which the clock shows `reading` or more. */
  timeOf(reading: number, now: number): number {
    if (reading === Infinity) return Infinity;
    let time = Math.max(now, quantise(this.#since + (reading - this.#base) / this.#rate));
    // With a rate other than 1, rounding could wake a driver before its deadline.
    while (this.wall(time) < reading) {
      if (this.#latest >= reading) break;
      time += timeQuantumMs;
    }
    return time;
  }

  /** Moves the clock by `byMs` at virtual time `now`. */
  jump(byMs: number, now: number): void {
    this.#rebase(now);
    this.#base += quantise(byMs);
  }

  /** From `now` on the clock runs `rate` times as fast as virtual time. */
  setRate(rate: number, now: number): void {
    this.#rebase(now);
    this.#rate = rate;
  }

  #rebase(now: number): void {
    this.#base += (now - this.#since) * this.#rate;
    this.#since = now;
  }
}
