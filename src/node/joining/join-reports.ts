/** The types that tell users which addresses `join` or the search for seeds has tried, and with what result. */

import type { FailedAddress } from '../../model/exchange-failure.ts';

export type { FailedAddress };

/** The statistics of one source of seeds, as `node.stats()` lists them. */
export interface SeedStats {
  /**
   * The name of the source: a host name, `provider=k8s`, `exec=PROGRAM`, `function NAME` or `snapshot`. All seeds that
   * are IP addresses form one source, named `addresses`.
   */
  readonly source: string;
  readonly lookUps: number;
  readonly lookUpFailures: number;
  /** The number of successful joins through this source. The node skips seeds that are already live members. */
  readonly joins: number;
  readonly joinFailures: number;
  /** The number of seed addresses that the last look-up of this source returned. */
  readonly addressCount: number;
  /** The first 16 addresses from the last look-up. */
  readonly addresses: readonly string[];
  /** Why the last look-up failed, if it did. */
  readonly error?: string;
  /** Up to 16 seeds that could not be resolved or joined. The list omits seeds that the source no longer returns. */
  readonly failures: readonly FailedAddress[];
}
