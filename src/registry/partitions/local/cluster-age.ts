/** Tells a partition of a new cluster, which may start empty, from a partition whose data is missing. */

import type { Claim } from '../claims/claim.ts';
import { dataOf, nodesOf } from '../claims/peers.ts';
import type { Peer } from '../claims/peers.ts';

export interface ClusterAgeOptions {
  readonly count: number;
  /** How many nodes without data must agree that the cluster is new. */
  readonly foundersMin: number;
  /** Whether this instance knows by itself that the cluster has had data. */
  readonly isOld: boolean;
}

/**
 * A cluster is new from when enough instances without data have met, until each partition has had a holder. The
 * instances publish this, so that one that joins meanwhile does not take their first partitions for old data.
 */
export class ClusterAge {
  age: Claim['age'];
  readonly #options: ClusterAgeOptions;
  readonly #started = new Set<number>();

  constructor(options: ClusterAgeOptions) {
    this.#options = options;
    this.age = options.isOld ? 'old' : 'unknown';
  }

  isNew(partition: number): boolean {
    return this.age === 'new' && !this.#started.has(partition);
  }

  update(peers: readonly Peer[], isListed: boolean): void {
    if (this.age === 'old') return;
    const { count, foundersMin } = this.#options;
    const ages = new Set(peers.map(({ claim }) => ageOf(claim)));
    for (const partition of peers.flatMap(({ claim }) => dataOf(claim))) {
      this.#started.add(partition);
    }
    const mayCreate = ages.has('new') || nodesOf(peers).length >= foundersMin;
    if (ages.has('old') || this.#started.size === count) this.age = 'old';
    else if (mayCreate && isListed) this.age = 'new';
  }
}

function ageOf(claim: Claim): Claim['age'] {
  return claim.age === 'unknown' && dataOf(claim).length > 0 ? 'old' : claim.age;
}
