/** One of the two registries that are compared or mirrored, on gossip or on a server. */

import type { Observable } from 'rxjs';

import type { ServiceInstance } from '../../registry/api.ts';
import type { CopyTarget } from './offers.ts';

export interface Snapshot {
  /** All instances of the chosen services, in any state. */
  readonly instances: readonly ServiceInstance[];
  /** The reason why the instances may be outdated, or an empty string. */
  readonly outdated: string;
}

export interface Side extends AsyncDisposable {
  /** Emits the current state on subscription, and again after each change. */
  readonly snapshot$: Observable<Snapshot>;
  /**
   * Opens a separate connection for registering services on this side. `name` must be unique among such connections.
   * `ttlMs` is how long the services stay if this process dies.
   */
  offers(this: void, name: string, ttlMs: number): Promise<CopyTarget>;
}

/** Changes within this time are emitted as one snapshot. */
export const gatherMs = 100;
