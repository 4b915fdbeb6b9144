/** Separates requests to services from requests to other hosts. */

import type { Dispatcher } from 'undici';

import { BoundedMap } from '../bounded-map.ts';
import type { ServiceReader } from '../client-options.ts';
import { Router } from '../router.ts';
import { Failover } from './failover.ts';
import type { Client, Send } from './failover.ts';
import { acceptLegacyHandlers } from './legacy-handlers.ts';
import type { ResolvedServiceOptions } from './service-options.ts';
import { ServiceOrigin } from './service-origin.ts';

type Dispatch = Dispatcher['dispatch'];

/** Maximum number of parsed origins in the cache. When the cache is full, the oldest origin is dropped. */
const originsMax = 1_024;

export class ServiceRequests {
  readonly #client: Client;
  /** Caches parsed URL origins. `null` marks an origin that is not a service. */
  readonly #origins = new BoundedMap<string, ServiceOrigin | null>(originsMax);

  constructor(registry: ServiceReader, options: ResolvedServiceOptions) {
    this.#client = { options, router: new Router(registry, options), requests: 0 };
  }

  /** Returns a `dispatch` function. Requests to services go through `send`, and all other requests go to `others`. */
  dispatcher(send: Send, others: Dispatch): Dispatch {
    return acceptLegacyHandlers((options, handler) => {
      const origin = this.#originOf(String(options.origin));
      if (origin === null) return others(options, handler);
      return new Failover(this.#client, origin, send, options, handler).start();
    });
  }

  #originOf(origin: string): ServiceOrigin | null {
    const known = this.#origins.get(origin);
    if (known !== undefined) return known;
    const { router, options } = this.#client;
    const url = URL.canParse(origin) ? new URL(origin) : undefined;
    const chooser = url && router.chooserOf(url.hostname);
    const parsed = url && chooser ? new ServiceOrigin(url, chooser, options) : null;
    this.#origins.set(origin, parsed);
    return parsed;
  }
}
