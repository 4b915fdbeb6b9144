/** The clock of one simulated machine. Each clock has its own offset and speed, and may jump. */

/** Virtual times are multiples of this many ms, so that adding one to a Unix time causes no rounding error. */
export const timeQuantumMs = 1 / 64;

/** Rounds a duration or time up to a multiple of `timeQuantumMs`. */
export function quantise(ms: number): number {
  return Math.ceil(ms / timeQuantumMs) * timeQuantumMs;
}

/** All clocks start on 1 January 2026, so that calculations are tested with realistic timestamps. */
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
   * The time that the node reads from this clock at virtual time `time`. An engine must never see time go backwards. So
   * after a backward jump, the result stays the same until the clock has caught up.
   */
  read(time: number): number {
    const reading = this.wall(time);
    if (reading > this.#latest) this.#latest = reading;
    return this.#latest;
  }

  /** Forgets the latest time that was read, because a new process may see an earlier time than the old one did. */
  forget(now: number): void {
    this.#latest = this.wall(now);
  }

  /** The raw time of the clock. Unlike {@link read}, it goes down after a backward jump. */
  wall(time: number): number {
    return this.#base + (time - this.#since) * this.#rate;
  }

  /** The earliest virtual time at which the clock shows at least `reading`. The result is never before `now`. */
  timeOf(reading: number, now: number): number {
    if (reading === Infinity) return Infinity;
    let time = Math.max(now, quantise(this.#since + (reading - this.#base) / this.#rate));
    // At a rate other than 1, rounding could wake the node before its deadline, so correct the time upwards.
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
