/** The types that tell users which addresses `join` or the search for seeds has tried, and with what result. */

import type { ExchangeFailure } from '../../core/input.ts';
import type { Address } from '../../model/addresses/address.ts';

/** One address that could not be joined. */
export interface FailedAddress {
  /** The address as it was passed to `join`. */
  readonly address: string;
  /** The IP address and port that were dialled; `undefined` if the host name could not be resolved. */
  readonly dialled: Address | undefined;
  /** The kind of failure, such as `'refused'`, `'timeout'` or `'undecryptable'`. */
  readonly reason: Exclude<ExchangeFailure['reason'], 'itself'> | 'address-unknown';
  /** A description of the failure. */
  readonly text: string;
  /** The most likely cause, and how to fix it. */
  readonly remedy: string;
}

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
