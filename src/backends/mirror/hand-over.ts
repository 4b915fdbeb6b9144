/** Decides which copies a mirror keeps while another one takes its place. */

import type { ServiceInput, ServiceInstance } from '../../registry/api.ts';
import { endpointKey } from '../../registry/comparison.ts';
import { hasSource } from './candidates.ts';
import { endpointsCopiedBy, wantedCopies } from './copies.ts';

export interface HandOverSituation {
  readonly source: readonly ServiceInstance[];
  readonly target: readonly ServiceInstance[];
  readonly successor: string | undefined;
  readonly now: number;
}

export class HandOver {
  readonly #name: string;
  readonly #patienceMs: number;
  #progress: { successor: string | undefined; copies: number; at: number } | undefined;

  /** The mirror `name` gives up its copies if its successor has added none for `patienceMs`. */
  constructor(name: string, patienceMs: number) {
    this.#name = name;
    this.#patienceMs = patienceMs;
  }

  /**
   * Returns the copies that the successor still lacks, with the latest state of their originals. A mirror that goes on
   * running waits without a limit for a successor that cannot read its source either.
   */
  unreplaced(
    { source, target, successor, now }: HandOverSituation,
    isStopping: boolean,
  ): ReadonlyMap<string, ServiceInput> {
    // The target lists a stopping mirror as the active one for a moment longer.
    const replaced = endpointsCopiedBy(target, successor === this.#name ? undefined : successor);
    const last = this.#progress;
    const isNeeded = !isStopping && !hasSource(target, successor);
    if (
      last === undefined ||
      last.successor !== successor ||
      last.copies < replaced.size ||
      isNeeded
    )
      this.#progress = { successor, copies: replaced.size, at: now };
    else if (now - last.at >= this.#patienceMs) return new Map();
    const originals = source.filter((instance) => !replaced.has(endpointKey(instance)));
    return wantedCopies(originals, target, this.#name);
  }
}
