/** The clock of one simulated machine. Each clock has its own offset and speed, and may jump. */

/** The resolution of virtual time, in ms. It is a power of two, so that sums of times have no rounding error. */
export const timeQuantumMs = 1 / 64;

/** Rounds a duration or time up to a multiple of `timeQuantumMs`. */
export function quantise(ms: number): number {
  return Math.ceil(ms / timeQuantumMs) * timeQuantumMs;
}

/** The start time of all clocks: 1 January 2026. This date gives the code under test realistic timestamps. */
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
   * The time that the node reads from this clock at virtual time `time`. Engines need a time that never decreases. So
   * after a backward jump, the result stays the same until the clock has caught up.
   */
  read(time: number): number {
    const reading = this.wall(time);
    if (reading > this.#latest) this.#latest = reading;
    return this.#latest;
  }

  /** Resets {@link read} to the clock's raw time, even if that time is earlier. Called when a new process starts. */
  forget(now: number): void {
    this.#latest = this.wall(now);
  }

  /** The clock's raw time. It decreases when the clock jumps back, whereas {@link read} never decreases. */
  wall(time: number): number {
    return this.#base + (time - this.#since) * this.#rate;
  }

  /** Returns the virtual time at which this clock reaches `reading`. The result is `now` or later. */
  timeOf(reading: number, now: number): number {
    if (reading === Infinity) return Infinity;
    let time = Math.max(now, quantise(this.#since + (reading - this.#base) / this.#rate));
    // Rounding can make `time` slightly too early. If so, advance `time` until this clock shows `reading`.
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

  /** Makes the clock run `rate` times as fast as virtual time. The change takes effect at the time `now`. */
  setRate(rate: number, now: number): void {
    this.#rebase(now);
    this.#rate = rate;
  }

  #rebase(now: number): void {
    this.#base += (now - this.#since) * this.#rate;
    this.#since = now;
  }
}
