/** A pool of connections for each instance, closed when the instance disappears. */

import { Pool } from 'undici';

import type { ServiceReader } from '../client-options.ts';
import { Departures } from '../departures.ts';
import { addressOf } from '../ejections.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import type { InstanceOptions } from './service-requests.ts';

/** Maximum number of pools; beyond it, the least recently used one is closed. */
const poolsMax = 1_024;

interface InstancePool {
  readonly pool: Pool;
  readonly service: string;
  readonly address: string;
}

export class InstancePools {
  readonly #options: Pool.Options;
  /** In the order of their last use. */
  readonly #pools = new Map<string, InstancePool>();
  readonly #departures: Departures;
  #isClosed = false;

  constructor(registry: ServiceReader, options: Pool.Options) {
    this.#options = options;
    this.#departures = new Departures(registry, (service, addresses) => {
      for (const [key, entry] of this.#pools) {
        if (entry.service === service && !addresses.has(entry.address)) this.#drop(key);
      }
    });
  }

  get size(): number {
    return this.#pools.size;
  }

  /** The pool for a request to this instance. After `close`, it is one that refuses requests. */
  for(instance: ServiceInstance, { origin, servername }: InstanceOptions): Pool {
    const { service } = instance;
    // Connections with one TLS server name cannot be used for another.
    const key = `${service} ${origin} ${servername ?? ''}`;
    const known = this.#pools.get(key);
    if (known !== undefined) {
      this.#pools.delete(key);
      this.#pools.set(key, known);
      return known.pool;
    }
    const pool = new Pool(origin, this.#options);
    if (this.#isClosed) {
      closeWhenIdle(pool);
      return pool;
    }
    // Called before the pool is stored: it reports the usable instances at once, which do not include one
    // that `minHealthy` has added, and would close its pool.
    this.#departures.follow(service);
    this.#pools.set(key, { pool, service, address: addressOf(instance) });
    const [oldest] = this.#pools.keys();
    if (this.#pools.size > poolsMax && oldest !== undefined) this.#drop(oldest);
    return pool;
  }

  /** Closes all pools after their running requests. */
  async close(): Promise<void> {
    await Promise.all(this.#forget().map((pool) => pool.close()));
  }

  async destroy(reason: Error | null): Promise<void> {
    await Promise.all(this.#forget().map((pool) => pool.destroy(reason)));
  }

  #forget(): readonly Pool[] {
    this.#isClosed = true;
    const pools = [...this.#pools.values()].map(({ pool }) => pool);
    this.#pools.clear();
    this.#departures.close();
    return pools;
  }

  #drop(key: string): void {
    const entry = this.#pools.get(key);
    if (entry === undefined) return;
    this.#pools.delete(key);
    closeWhenIdle(entry.pool);
    if ([...this.#pools.values()].some(({ service }) => service === entry.service)) return;
    this.#departures.forget(entry.service);
  }
}

/** Closes a pool after its running requests. */
function closeWhenIdle(pool: Pool): void {
  // The requests themselves report their errors.
  pool.close().catch(() => undefined);
}
