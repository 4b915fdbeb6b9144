/** What a mirror or a comparison needs of its source and its target. Each uses either gossip or a server. */

import type { Observable } from 'rxjs';

import type { ServiceInstance } from '../../registry/api.ts';
import type { CopyWriter } from './copy-writer.ts';

export interface Snapshot {
  /** All instances of the watched services, whether healthy or not. */
  readonly instances: readonly ServiceInstance[];
  /** The reason why the instances may be outdated, or an empty string. */
  readonly outdated: string;
}

export interface RegistryAdapter extends AsyncDisposable {
  /** Emits the current state on subscription, and again after each change. */
  readonly snapshot$: Observable<Snapshot>;
  /**
   * Opens a separate connection for registering services in this registry. `name` must be unique among such
   * connections. `ttlMs` is how long the services stay registered if this process dies. `renewMs` is how often a server
   * should get their renewal, if that is cheap enough.
   */
  openWriter(this: void, name: string, ttlMs: number, renewMs: number): Promise<CopyWriter>;
  /** Removes an instance that another process has registered. One that belongs to another agent stays. */
  remove(this: void, instance: ServiceInstance): Promise<void>;
}

/** The time window, in milliseconds, within which changes are combined into one snapshot. */
export const gatherMs = 100;
