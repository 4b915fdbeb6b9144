/** Lamport clocks: the order of intents, user events and queries (Lamport 1978; as Serf uses them). */

declare const lamportTime: unique symbol;

/**
 * A logical time: a safe integer ≥ 0. Serf sends unsigned 64-bit numbers, of which only those that
 * {@link LamportClock.accepts} lets through are used, so a time never leaves the safe integers.
 */
export type LamportTime = number & { readonly [lamportTime]?: never };

/**
 * How far a time from the network may be ahead of this node's clock. Otherwise one hostile packet
 * with a time near 2^63 would make every clock useless for good. A cluster may count further than
 * this in its life, so a join takes over its time whatever the distance.
 */
export const lamportJumpMax = 2 ** 32;

/** Later times are never accepted, so that a clock has room to count on within the safe integers. */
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
