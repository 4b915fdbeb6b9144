/** A pool of connections for each instance. A pool is closed when its instance disappears. */

import { Pool } from 'undici';

import type { ServiceReader } from '../client-options.ts';
import { Departures } from '../departures.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import type { InstanceOptions } from './service-origin.ts';

/** Maximum number of pools. When another pool is needed, the least recently used pool is closed. */
const poolsMax = 1_024;

interface InstancePool {
  readonly key: string;
  readonly pool: Pool;
  readonly instance: ServiceInstance;
  readonly origin: string;
  readonly servername: string | undefined;
  /** The sequence number of the last request that used the pool. */
  usedBy: number;
}

export class InstancePools {
  readonly #options: Pool.Options;
  readonly #pools = new Map<string, InstancePool>();
  /** Caches the pool that each instance used last, to avoid building a key for each request. */
  #recent = new WeakMap<ServiceInstance, InstancePool>();
  readonly #departures: Departures<InstancePool>;
  #requests = 0;
  #isClosed = false;

  constructor(registry: ServiceReader, options: Pool.Options) {
    this.#options = options;
    this.#departures = new Departures(registry, (entry) => this.#drop(entry));
  }

  get size(): number {
    return this.#pools.size;
  }

  /** The pool for a request to this instance. After `close`, the result is a pool that refuses requests. */
  for(instance: ServiceInstance, { origin, servername }: InstanceOptions): Pool {
    let entry = this.#recent.get(instance);
    if (entry?.origin !== origin || entry.servername !== servername) {
      // The key includes the TLS server name, because a connection for one name cannot be used for another.
      const key = `${instance.service} ${origin} ${servername ?? ''}`;
      entry = this.#pools.get(key) ?? this.#open({ key, instance, origin, servername });
      this.#recent.set(instance, entry);
    }
    entry.usedBy = this.#requests++;
    return entry.pool;
  }

  /** Closes all pools once their running requests have finished. */
  async close(): Promise<void> {
    await Promise.all(this.#forget().map((pool) => pool.close()));
  }

  async destroy(reason: Error | null): Promise<void> {
    await Promise.all(this.#forget().map((pool) => pool.destroy(reason)));
  }

  #open(place: Omit<InstancePool, 'pool' | 'usedBy'>): InstancePool {
    const { key, instance, origin, servername } = place;
    const entry = {
      key,
      instance,
      origin,
      servername,
      pool: new Pool(origin, this.#options),
      usedBy: 0,
    };
    if (this.#isClosed) {
      closeWhenIdle(entry.pool);
      return entry;
    }
    if (this.#pools.size >= poolsMax) {
      this.#drop([...this.#pools.values()].reduce((a, b) => (a.usedBy < b.usedBy ? a : b)));
    }
    this.#pools.set(key, entry);
    this.#departures.add(entry);
    return entry;
  }

  #forget(): readonly Pool[] {
    this.#isClosed = true;
    const pools = [...this.#pools.values()].map(({ pool }) => pool);
    this.#pools.clear();
    this.#departures.close();
    return pools;
  }

  #drop(entry: InstancePool): void {
    this.#pools.delete(entry.key);
    this.#recent = new WeakMap();
    this.#departures.delete(entry);
    closeWhenIdle(entry.pool);
  }
}

/** Closes a pool once its running requests have finished. */
function closeWhenIdle(pool: Pool): void {
  // An error on closing is ignored, because each failed request reports its own error.
  pool.close().catch(() => undefined);
}
