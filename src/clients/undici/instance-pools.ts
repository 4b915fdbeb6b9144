/** A pool of connections for each instance. A pool is closed when its instance disappears. */

import type { Pool } from 'undici';

import type { ServiceReader } from '../client-options.ts';
import { Departures } from '../liveness/departures.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import type { InstanceOptions } from './service-origin.ts';

/**
 * An address needs a pool for each server name, and requests may bring any number of names. So the number of pools is
 * limited to the larger of these two bounds. When another pool is needed, the least recently used pool is closed.
 */
export const poolsMax = 1_024;
export const poolsPerAddressMax = 8;

interface InstancePool {
  readonly key: string;
  readonly pool: Pool;
  readonly instance: ServiceInstance;
  readonly origin: string;
  readonly servername: string | undefined;
  /** `false` if the request forbids HTTP/2, as a caller with undici 6 or 7 does. */
  readonly allowH2: boolean | undefined;
  /** Lets a new pool take the place of this one. */
  readonly renew: () => void;
  /** The sequence number of the last request that used the pool. */
  usedBy: number;
}

type CreatePool = (request: InstanceOptions) => Pool;

export class InstancePools {
  readonly #create: CreatePool;
  readonly #pools = new Map<string, InstancePool>();
  /** Caches the pool that each instance used last, to avoid building a key for each request. */
  #recent = new WeakMap<ServiceInstance, InstancePool>();
  readonly #departures: Departures<InstancePool>;
  /** The number of pools for each address of each service. */
  readonly #counts = new Map<string, number>();
  #requests = 0;

  constructor(registry: ServiceReader, create: CreatePool) {
    this.#create = create;
    this.#departures = new Departures(registry, (entry) => this.#drop(entry));
  }

  get size(): number {
    return this.#pools.size;
  }

  /** Undici's statistics of each pool, by the origin of its instance. */
  get stats(): Record<string, Pool.PoolStats> {
    const entries = [...this.#pools.values()].map(({ origin, pool }) => [origin, pool.stats]);
    return Object.fromEntries(entries) as Record<string, Pool.PoolStats>;
  }

  /** The pool for a request to this instance. */
  for(instance: ServiceInstance, request: InstanceOptions): Pick<InstancePool, 'pool' | 'renew'> {
    const { origin, servername, allowH2 } = request;
    let entry = this.#recent.get(instance);
    if (entry?.origin !== origin || entry.servername !== servername || entry.allowH2 !== allowH2) {
      // The key includes the TLS server name, because a connection for one name cannot be used for another.
      const key = `${instance.service} ${origin} ${servername ?? ''} ${allowH2 ?? ''}`;
      entry = this.#pools.get(key) ?? this.#open(key, instance, request);
      this.#recent.set(instance, entry);
    }
    entry.usedBy = this.#requests++;
    return entry;
  }

  async destroy(reason: Error | null): Promise<void> {
    const pools = [...this.#pools.values()];
    this.#pools.clear();
    this.#counts.clear();
    this.#departures.close();
    await Promise.all(pools.map(({ pool }) => pool.destroy(reason)));
  }

  #open(key: string, instance: ServiceInstance, request: InstanceOptions): InstancePool {
    const { origin, servername, allowH2 } = request;
    const pool = this.#create(request);
    const renew = (): void => {
      if (this.#pools.get(key) === entry) this.#drop(entry);
    };
    // With spread syntax, V8 would give each entry its own shape, and every request would read its entry slowly.
    const entry: InstancePool = {
      key,
      instance,
      origin,
      servername,
      allowH2,
      pool,
      renew,
      usedBy: 0,
    };
    this.#count(entry, 1);
    if (this.#pools.size >= Math.max(poolsMax, poolsPerAddressMax * this.#counts.size)) {
      this.#drop(this.#pools.values().reduce((a, b) => (a.usedBy < b.usedBy ? a : b)));
    }
    this.#pools.set(entry.key, entry);
    this.#departures.add(entry);
    return entry;
  }

  #count({ instance, origin }: InstancePool, by: 1 | -1): void {
    const key = `${instance.service} ${origin}`;
    const count = (this.#counts.get(key) ?? 0) + by;
    if (count === 0) this.#counts.delete(key);
    else this.#counts.set(key, count);
  }

  #drop(entry: InstancePool): void {
    this.#pools.delete(entry.key);
    this.#count(entry, -1);
    this.#recent = new WeakMap();
    this.#departures.delete(entry);
    // The pool closes once its requests have finished. An error is ignored, because each request reports its own.
    entry.pool.close().catch(() => undefined);
  }
}
