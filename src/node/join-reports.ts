/** What users are told about the addresses that a join, or a source of seeds, has tried. */

import type { ExchangeFailure } from '../core/input.ts';
import type { Address } from '../model/address.ts';

/** One address that could not be joined. */
export interface FailedAddress {
  /** The address as it was passed to `join`. */
  readonly address: string;
  /** The IP address and port that were dialled; `undefined` if the host name could not be resolved. */
  readonly dialled: Address | undefined;
  readonly reason: Exclude<ExchangeFailure['reason'], 'itself'> | 'address-unknown';
  /** A description of the failure. */
  readonly text: string;
  /** The most frequent cause, and what to do about it. */
  readonly remedy: string;
}

/** What one source of seeds has given, and what became of it. */
export interface SeedStats {
  /** The host name, `provider=k8s`, `exec=PROGRAM`, `function NAME`, `snapshot`, or `addresses` for all IP addresses. */
  readonly source: string;
  readonly lookUps: number;
  readonly lookUpFailures: number;
  /** Dials that a member has answered. Addresses of live members are not dialled. */
  readonly joins: number;
  readonly joinFailures: number;
  /** How many addresses the last look-up gave, and the first 16 of them. */
  readonly addressCount: number;
  readonly addresses: readonly string[];
  /** Why the last look-up failed, if it did. */
  readonly error?: string;
  /** Up to 16 of its present seeds that could not be resolved or joined. */
  readonly failures: readonly FailedAddress[];
}
