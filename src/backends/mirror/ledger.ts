/** Remembers since when each difference between two registries has lasted. */

import { endpointKey } from '../../registry/comparison.ts';
import type { Difference } from '../../registry/comparison.ts';

/** A difference, and when it was first seen, in milliseconds since the Unix epoch. */
export interface LastingDifference extends Difference {
  readonly since: number;
}

export interface Judgement {
  /** Those that have lasted for `settleMs`. */
  readonly lasting: readonly LastingDifference[];
  /** When the next one will have lasted so long, if it stays; `undefined`: there is no younger one. */
  readonly nextAt: number | undefined;
}

export class Ledger {
  readonly #settleMs: number;
  #since: ReadonlyMap<string, number> = new Map();

  /** A change reaches two registries at different times: what is over within `settleMs` is no difference. */
  constructor(settleMs: number) {
    this.#settleMs = settleMs;
  }

  /** Takes the present differences. What differs otherwise than before has still differed since then. */
  judge(differences: readonly Difference[], now: number): Judgement {
    const since = new Map<string, number>();
    const all = differences.map((difference) => {
      const key = endpointKey(difference);
      // A clock that was set back must not make a difference younger than none.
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
