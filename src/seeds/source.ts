/** The interface of a seed source. A seed source returns addresses at which other members may be running. */

import type { Address } from '../model/addresses/address.ts';

/**
 * Returns addresses in the forms that `join` accepts, such as `10.0.0.5`, `[fd00::5]:7946` or a host name. `signal` is
 * aborted when the result is no longer needed.
 */
export type LookUp = (signal: AbortSignal) => Promise<readonly string[]>;

/** The node that is looking for its cluster. */
export interface Seeker {
  readonly name: string;
  readonly address: Address;
}

export interface SeedSource {
  /** The name of the source in the log, `stats()` and the metrics. It must not contain secrets. */
  readonly name: string;
  /** Whether an address from this source may later belong to a different host, possibly in a different cluster. */
  readonly isDynamic: boolean;
  readonly lookUp: (signal: AbortSignal, seeker: Seeker) => Promise<readonly string[]>;
  readonly close?: () => void;
}
