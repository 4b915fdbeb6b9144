/**
 * Watches the services of a datacenter. One blocking query watches the list of service names. Each service also gets
 * its own blocking query. If there are more services than connections, one {@link SharedWatch} watches all services
 * instead.
 */

import { CatalogQueries } from './catalog-queries.ts';
import type { CatalogQueryOptions } from './catalog-queries.ts';
import { isRoutable } from './consul-ids.ts';
import { SharedWatch } from './shared-watch.ts';

export interface ServiceWatchOptions extends CatalogQueryOptions {
  readonly signal: AbortSignal;
  /** The services to follow, or `undefined` for all. */
  readonly services: readonly string[] | undefined;
  readonly connectionsMax: number;
  /** Called when any query fails. The registry then reconnects, because it would miss changes without that query. */
  failed(this: void, error: unknown): void;
}

export class ServiceWatches {
  readonly #options: ServiceWatchOptions;
  readonly #queries: CatalogQueries;
  /** The abort controller of each service's blocking query. The map is empty while a `SharedWatch` is in use. */
  readonly #stops = new Map<string, AbortController>();
  #shared: SharedWatch | undefined;
  /** The services that still wait for their first read. The initial load is complete when this set becomes empty. */
  #unread: Set<string> | undefined;
  #isCurrent = false;
  #skipped: ReadonlySet<string> = new Set();

  constructor(options: ServiceWatchOptions) {
    this.#options = options;
    this.#queries = new CatalogQueries(options);
  }

  start(): void {
    const { services, connectionsMax, signal, failed } = this.#options;
    signal.addEventListener('abort', () => this.#stopBut(new Set()));
    if (services !== undefined && services.length <= connectionsMax) return this.#follow(services);
    // Watch Consul's service list even if the user has named the services. Every registration in Consul wakes the watch
    // on that list. `SharedWatch` needs this wake-up to know when to read the services again.
    const take = (all: unknown): void => this.#follow(services ?? Object.keys(all as object));
    this.#queries.follow({ path: ['catalog', 'services'] }, signal, take).catch(failed);
  }

  #follow(all: readonly string[]): void {
    const { sink, connectionsMax } = this.#options;
    const names = this.#readable(all);
    this.#unread ??= new Set(names);
    sink.services(names);
    if (names.size > connectionsMax) this.#shared ??= this.#share();
    if (this.#shared === undefined) {
      this.#stopBut(names);
      for (const name of names) if (!this.#stops.has(name)) this.#watch(name);
    } else {
      this.#stopBut(new Set());
      this.#shared.follow(names);
    }
    this.#read([...this.#unread].filter((name) => !names.has(name)));
  }

  /** Returns the service names that Consul can look up. Reports the remaining names as unreadable, once per name. */
  #readable(all: readonly string[]): ReadonlySet<string> {
    const skipped = new Set(all.filter((name) => !isRoutable(name)));
    for (const name of skipped) {
      if (this.#skipped.has(name)) continue;
      this.#options.sink.unreadable(name, 'Consul cannot look up a service with this name');
    }
    this.#skipped = skipped;
    return new Set(all.filter((name) => !skipped.has(name)));
  }

  #watch(name: string): void {
    const stop = new AbortController();
    this.#stops.set(name, stop);
    this.#queries
      .followService(name, stop.signal, () => this.#read([name]))
      .catch((error: unknown) => {
        if (!stop.signal.aborted) this.#options.failed(error);
      });
  }

  #stopBut(names: ReadonlySet<string>): void {
    for (const [name, stop] of this.#stops) {
      if (names.has(name)) continue;
      stop.abort();
      this.#stops.delete(name);
    }
  }

  #share(): SharedWatch {
    return new SharedWatch({
      ...this.#options,
      queries: this.#queries,
      // Reserve one connection for the blocking query that watches the health checks.
      readsMax: Math.max(1, this.#options.connectionsMax - 1),
      read: (name) => this.#read([name]),
    });
  }

  #read(names: readonly string[]): void {
    for (const name of names) this.#unread?.delete(name);
    if (this.#isCurrent || this.#unread?.size !== 0) return;
    this.#isCurrent = true;
    this.#options.sink.current();
  }
}
