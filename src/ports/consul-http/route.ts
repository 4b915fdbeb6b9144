/** The two kinds of endpoints: those that answer at once, and those that support blocking queries. */

import type { ConsulCluster } from './cluster.ts';
import type { ApiRequest } from './consul-request.ts';

/** An endpoint that describes or controls the agent itself. It responds at once, without a blocking query. */
export interface AgentRoute {
  readonly method: 'GET' | 'PUT';
  /** Whether the request must wait until the node knows its cluster. Before that time, the response could be wrong. */
  readonly needsCluster?: boolean;
  /**
   * Handles a request. `rest` is the URL path after the route's prefix. If the result is a {@link RouteResponse}, the server
   * sends that answer. The result `undefined` gives an empty body. Any other result is sent as JSON.
   */
  run(request: ApiRequest, cluster: ConsulCluster, rest: string): Promise<unknown>;
}

/**
 * An endpoint that supports blocking queries. Its response has an index, which the client uses to wait for the next
 * change.
 */
export interface Readable {
  /** The key that identifies the response's data, such as `nodes`. A blocking query wakes when that data changes. */
  readonly key: string;
  /**
   * Returns the blocking-query index, if the endpoint computes the index itself.
   * A request then waits for a change only if its `?index=` equals the returned value.
   */
  readonly index?: () => string;
  /** Returns the current answer, or a promise of it. */
  read(): unknown;
}

/** @throws ConsulError if a parameter is not valid. */
export type ReadRoute = (rest: string, query: URLSearchParams, cluster: ConsulCluster) => Readable;

/** A table of routes, keyed by the URL path after `/v1/`. */
export type Routes<Route> = Readonly<Record<string, Route>>;

/** Finds the route with the longest prefix that matches `path`. Also returns the rest of `path`. */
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
