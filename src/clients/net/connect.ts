/** Connects a socket to a service by name, for clients of any protocol on TCP. */

import type { Where } from '../../options/where.ts';
import { BoundedMap } from '../../utils/bounded-map.ts';
import { refuseUnknown } from '../../options/known-options.ts';
import { optionError } from '../../options/option-error.ts';
import { readOptions } from '../../options/option-table.ts';
import { isServiceName } from '../../model/services/service.ts';
import { requireRegistry, keyOption, resolveClientOptions } from '../client-options.ts';
import type { ClientOptions, ResolvedClientOptions, ServiceReader } from '../client-options.ts';
import { Router } from '../routing/router.ts';
import type { Upstream } from '../routing/upstream.ts';
import { ChoosingSocket } from './choosing-socket.ts';
import type { Route } from './dial.ts';
import { assertSocketInternals } from './node-internals.ts';
import type { ServiceSocket } from './service-socket.ts';

/** Maximum number of different sets of options whose `Router` is kept for one registry. */
const routersMax = 64;

/** The options of `createSocket`. They mean the same as for the HTTP clients. */
export type ConnectOptions = Pick<ClientOptions, (typeof sharedOptions)[number]> & {
  /** The key for rendezvous hashing. Connections with the same key go to the same instance. */
  readonly rendezvousKey?: string;
};

const sharedOptions = [
  'attemptsMax',
  'connectTimeoutMs',
  'ejectMs',
  'healthy',
  'minHealthy',
  'near',
  'silenceMs',
  'strategy',
  'trustIcmp',
  'waitMs',
  'where',
  'zone',
] as const;

/** Calls with equal options share a `Router`, so that each call avoids the instances that earlier calls could not reach. */
const routers = new WeakMap<ServiceReader, BoundedMap<string, Router>>();

/** A program may pass a new `where` for each socket. So the routes of a function end with it, and displace no router. */
const narrowedRoutes = new WeakMap<Where, WeakMap<Upstream, Omit<Route, 'key'>>>();

/**
 * Like `new net.Socket()`, but the socket's method `connect` chooses a healthy instance of a service, and tries other
 * instances if that fails. `name` is `service` or `tag.service`. If the service has no instance, the socket fails with
 * `ERR_NO_INSTANCE`. If no instance accepts, it fails with the code of the last attempt, such as `ECONNREFUSED`.
 *
 * @throws FolkmootError `ERR_OPTION`.
 * @example
 * ```ts
 * import pg from 'pg';
 *
 * const pool = new pg.Pool({ stream: () => createSocket(registry, 'primary.db') });
 * pool.on('error', console.error);
 * ```
 */
export function createSocket(
  registry: ServiceReader,
  name: string,
  options: ConnectOptions = {},
): ServiceSocket {
  return new ChoosingSocket(routeOf(registry, name, options));
}

function routeOf(registry: ServiceReader, name: string, options: ConnectOptions): Route {
  assertSocketInternals();
  requireRegistry(registry, 'resolve');
  refuseUnknown('', options, [...sharedOptions, 'rendezvousKey']);
  const { rendezvousKey: key } = readOptions(keyOption, options);
  const resolved = resolveClientOptions(options);
  const { where, ...withoutWhere } = options;
  const router = routerOf(registry, where ? resolveClientOptions(withoutWhere) : resolved);
  const upstream = typeof name === 'string' && router.upstreamOf(`${name}.${resolved.suffix}`);
  if (!upstream || !isServiceName(upstream.target.service)) {
    throw optionError('name', name, "Give the name of a service, such as 'db' or 'primary.db'.");
  }
  const route = { registry, options: resolved, router, upstream, key };
  return where ? { ...narrowed(route, where), key } : route;
}

function narrowed(route: Route, where: Where): Omit<Route, 'key'> {
  const { router, upstream, options } = route;
  const routes = narrowedRoutes.getOrInsertComputed(where, () => new WeakMap());
  return routes.getOrInsertComputed(upstream, () => ({
    ...route,
    upstream: router.upstreamWith(upstream.target, options),
  }));
}

function routerOf(registry: ServiceReader, options: ResolvedClientOptions): Router {
  const known = routers.getOrInsertComputed(registry, () => new BoundedMap(routersMax));
  const key = JSON.stringify(options);
  const router = known.get(key) ?? new Router(registry, options);
  known.set(key, router);
  return router;
}
