/** Why another node could not be asked, or joined. */

import type { Address } from './addresses/address.ts';

/** Why a request over TCP failed. */
export interface ExchangeFailure {
  readonly reason:
    | 'refused'
    | 'unreachable'
    | 'timeout'
    | 'closed'
    | 'undecryptable'
    | 'unreadable'
    | 'remote-error'
    | 'overload'
    /** The target answered, but its protocol versions are incompatible. */
    | 'incompatible'
    /** The target answered, but it knows a live member with this node's name at another address. */
    | 'name-taken'
    /** The target answered, but it is not in the Consul pool that this node is configured for. */
    | 'foreign-pool'
    /** The target answered, but the user's merge callback refused the target's member list. */
    | 'vetoed'
    /** The target answered, but it has left its cluster and knows no other live node. */
    | 'left'
    /** The target is this node itself, under an address that this node did not recognise as its own. */
    | 'itself';
  readonly text: string;
}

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
