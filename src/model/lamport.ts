/** Lamport clocks, by which Serf orders intents, user events and queries. */

declare const lamportTime: unique symbol;

/**
 * A logical time, as a safe integer of at least 0. Serf sends 64-bit times, but {@link LamportClock.accepts} refuses
 * those that are too large.
 */
export type LamportTime = number & { readonly [lamportTime]?: never };

/**
 * How far a time from the network may be ahead of this node's clock. Without this limit, one malicious packet with a
 * time near 2^63 would break every clock permanently. A join ignores the limit, because an old cluster may really be
 * that far ahead.
 */
export const lamportJumpMax = 2 ** 32;

/** The highest time that is accepted. It leaves a clock room to keep counting within the safe integers. */
export const lastLamportTime = Number.MAX_SAFE_INTEGER - lamportJumpMax;

/** A clock that only moves forward. Starts at 0, like Serf's. */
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

  /** Makes the clock later than `seen`: own = max(own, seen + 1). */
  witness(seen: LamportTime): void {
    if (seen >= this.#time) this.#time = seen + 1;
  }

  /** Whether this clock may witness a time from the network. */
  accepts(seen: number | bigint): seen is LamportTime {
    return (
      typeof seen === 'number' && seen <= Math.min(this.#time + lamportJumpMax, lastLamportTime)
    );
  }
}
