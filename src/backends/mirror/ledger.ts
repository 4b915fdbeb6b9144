/** Tracks how long each difference between two registries has lasted. */

import { endpointKey } from '../../registry/comparison.ts';
import type { Difference } from '../../registry/comparison.ts';

/** A difference between the registries. `since` is when it was first seen, in milliseconds since the Unix epoch. */
export interface LastingDifference extends Difference {
  readonly since: number;
}

export interface Judgement {
  /** The differences that have lasted for at least `settleMs`. */
  readonly lasting: readonly LastingDifference[];
  /** The time when the next difference reaches the age `settleMs`. `undefined` if all have reached that age. */
  readonly nextAt: number | undefined;
}

export class Ledger {
  readonly #settleMs: number;
  #since: ReadonlyMap<string, number> = new Map();

  /** Differences younger than `settleMs` are ignored, because a change needs time to reach both registries. */
  constructor(settleMs: number) {
    this.#settleMs = settleMs;
  }

  /**
   * Records the current differences and tracks their age. The age is tracked per endpoint (service, address and port).
   * So the age does not restart when one kind of difference replaces another at the same endpoint.
   */
  judge(differences: readonly Difference[], now: number): Judgement {
    const since = new Map<string, number>();
    const all = differences.map((difference) => {
      const key = endpointKey(difference);
      // The clock may have been set back. Limit the start time to `now`, so that the age is never negative.
      const first = Math.min(this.#since.get(key) ?? now, now);
      since.set(key, first);
      return { ...difference, since: first };
    });
    this.#since = since;
    const isLasting = (one: LastingDifference): boolean => now - one.since >= this.#settleMs;
    const young = all.filter((one) => !isLasting(one));
    const oldest = young.reduce((least, one) => Math.min(least, one.since), Infinity);
    return {
      lasting: all.filter(isLasting),
      nextAt: young.length === 0 ? undefined : oldest + this.#settleMs,
    };
  }
}
