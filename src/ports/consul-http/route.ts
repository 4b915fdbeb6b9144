/** The two kinds of endpoints: those that answer at once, and those that support blocking queries. */

import type { ConsulCluster } from './cluster.ts';
import type { ApiRequest } from './consul-request.ts';

/** An endpoint that answers at once. It describes or controls the agent itself. */
export interface AgentRoute {
  readonly method: 'GET' | 'PUT';
  /** Whether the response would be wrong while the starting node does not know its cluster yet. */
  readonly needsCluster?: boolean;
  /**
   * Handles a request. `rest` is the URL path after the route's prefix. A result that is not an {@link Answer} is sent
   * as JSON. `undefined` gives an empty body.
   */
  run(request: ApiRequest, cluster: ConsulCluster, rest: string): Promise<unknown>;
}

/**
 * An endpoint that supports blocking queries. Its response has an index, which the client uses to wait for the next
 * change.
 */
export interface Readable {
  /** Names the data that the response depends on. Only a change under this key wakes the waiting requests. */
  readonly key: string;
  /**
   * Returns a custom blocking-query index, which replaces the index of `key`. A request waits as long as it has sent
   * the same index as this function returns.
   */
  readonly index?: () => string;
  /** Returns the current answer, or a promise of it. */
  read(): unknown;
}

/** @throws ConsulError if a parameter is not valid. */
export type ReadRoute = (rest: string, query: URLSearchParams, cluster: ConsulCluster) => Readable;

/** A table of routes, keyed by the URL path after `/v1/`. */
export type Routes<Route> = Readonly<Record<string, Route>>;

/** Finds the route whose path is the longest prefix of the request's path. Also returns the rest of the path. */
export function routeAt<Route>(
  routes: Routes<Route>,
  path: readonly string[],
): { readonly route: Route; readonly rest: string } | undefined {
  for (let parts = Math.min(path.length, routePartsMax); parts > 1; parts -= 1) {
    const name = path.slice(0, parts).join('/');
    const route = Object.hasOwn(routes, name) ? routes[name] : undefined;
    if (route !== undefined) return { route, rest: path.slice(parts).join('/') };
  }
  return undefined;
}

/** Maximum number of path segments in a route. The longest route is `agent/health/service/name`. */
const routePartsMax = 4;
