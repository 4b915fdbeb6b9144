/** Lamport clocks, by which Serf orders join and leave messages, user events and queries. */

declare const lamportTime: unique symbol;

/**
 * A Lamport time, as a non-negative safe integer. Serf sends 64-bit times, which can be too large for this type. Check
 * each received time with {@link LamportClock.accepts}.
 */
export type LamportTime = number & { readonly [lamportTime]?: never };

/**
 * Maximum amount by which a received Lamport time may exceed this node's clock. Without this limit, one malicious
 * packet with a time near 2^63 would break every clock permanently. The limit does not apply during a join, because a
 * long-running cluster can be far ahead of a new node's clock.
 */
export const lamportJumpMax = 2 ** 32;

/**
 * Highest Lamport time that is accepted from another node. The limit is well below the largest safe integer, because
 * this node's clock must be able to advance further.
 */
export const lastLamportTime = Number.MAX_SAFE_INTEGER - lamportJumpMax;

/** A Lamport clock. It never moves backwards, and starts at 0, as in Serf. */
export class LamportClock {
  #time: LamportTime;

  constructor(time: LamportTime = 0) {
    this.#time = time;
  }

  get time(): LamportTime {
    return this.#time;
  }

  /** Advances the clock by one and returns the new time. */
  increment(): LamportTime {
    this.#time += 1;
    return this.#time;
  }

  /** Advances the clock to `seen + 1`, unless the clock is already later than `seen`. */
  witness(seen: LamportTime): void {
    if (seen >= this.#time) this.#time = seen + 1;
  }

  /** Whether a received Lamport time is small enough to be passed to `witness`. See {@link lamportJumpMax}. */
  accepts(seen: number | bigint): seen is LamportTime {
    return (
      typeof seen === 'number' && seen <= Math.min(this.#time + lamportJumpMax, lastLamportTime)
    );
  }
}
