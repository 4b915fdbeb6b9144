/** Separates requests to services from requests to other hosts. */

import type { Dispatcher } from 'undici';

import { BoundedMap } from '../../utils/bounded-map.ts';
import type { ServiceReader } from '../client-options.ts';
import { Router } from '../routing/router.ts';
import { Failover } from './failover.ts';
import type { Client, Send } from './failover.ts';
import { OpenRequests } from './open-requests.ts';
import { snapshotOf } from './request-headers.ts';
import type { ResolvedServiceOptions } from './service-options.ts';
import { ServiceOrigin } from './service-origin.ts';

type Dispatch = Dispatcher['dispatch'];

/** Maximum number of parsed origins in the cache. When the cache is full, the oldest origin is dropped. */
const originsMax = 1_024;

export class ServiceRequests {
  readonly open = new OpenRequests();
  readonly #client: Client;
  /** Caches parsed URL origins. `null` marks an origin that is not a service. */
  readonly #origins = new BoundedMap<string, ServiceOrigin | null>(originsMax);

  constructor(
    registry: ServiceReader,
    options: ResolvedServiceOptions,
    drained?: Client['drained'],
  ) {
    const router = new Router(registry, options);
    this.#client = { options, router, requests: 0, open: this.open, drained };
  }

  /** Returns a `dispatch` function. Requests to services go through `send`, and all other requests go to `others`. */
  dispatcher(send: Send, others: Dispatch): Dispatch {
    return (options, handler) => {
      const origin = this.#originOf(String(options?.origin));
      if (origin === null) return others(options, handler);
      return new Failover(this.#client, origin, send, snapshotOf(options), handler).start();
    };
  }

  #originOf(origin: string): ServiceOrigin | null {
    const known = this.#origins.get(origin);
    if (known !== undefined) return known;
    const { router, options } = this.#client;
    const url = URL.parse(origin);
    // Undici refuses other protocols. Otherwise a `wss:` request would be sent in clear text.
    const isHttp = url?.protocol === 'http:' || url?.protocol === 'https:';
    const upstream = isHttp ? router.upstreamOf(url.hostname) : undefined;
    const parsed = url && upstream ? new ServiceOrigin(url, upstream, options) : null;
    this.#origins.set(origin, parsed);
    return parsed;
  }
}
