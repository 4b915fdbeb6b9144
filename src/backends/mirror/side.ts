/** One of the two registries that are compared or mirrored, whatever it is on. */

import type { Observable } from 'rxjs';

import type { ServiceInstance } from '../../registry/api.ts';
import type { CopyTarget } from './offers.ts';

export interface Snapshot {
  /** All instances of the chosen services, in any state. */
  readonly instances: readonly ServiceInstance[];
  /** Why some of them may be out of date; empty if they are not. */
  readonly outdated: string;
}

export interface Side extends AsyncDisposable {
  /** Emits the present state at first, and again after changes. */
  readonly snapshot$: Observable<Snapshot>;
  /**
   * Opens a connection of its own to offer services on this side. `name` is unique among them; `ttlMs`: how long
   * the services stay if this process dies.
   */
  offers(this: void, name: string, ttlMs: number): Promise<CopyTarget>;
}

/** Changes of a server's registry within this time are emitted together. */
export const gatherMs = 100;
