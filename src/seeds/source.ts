/** A source of seeds: something that can be asked where other members may be. */

import type { Address } from '../model/address.ts';

/**
 * Gives addresses in the forms that `join` takes, such as `10.0.0.5`, `[fd00::5]:7946` or a host name. `signal`
 * is aborted when the answer is no longer wanted.
 */
export type LookUp = (signal: AbortSignal) => Promise<readonly string[]>;

/** The node that looks for others. */
export interface Seeker {
  readonly name: string;
  readonly address: Address;
}

export interface SeedSource {
  /** How the log, `stats()` and metrics call it. It holds no secret. */
  readonly name: string;
  /** Whether it gives addresses that change hands, so that one may belong to another cluster. */
  readonly isDynamic: boolean;
  readonly lookUp: (signal: AbortSignal, seeker: Seeker) => Promise<readonly string[]>;
  readonly close?: () => void;
}
