/** Answers reads of the key-value store as an empty store would, for clients that have defaults for all their keys. */

import { RouteResponse } from './route-response.ts';
import type { ConsulCluster } from './cluster.ts';
import { assertDatacenter, waitOf } from './consul-request.ts';
import type { ApiRequest } from './consul-request.ts';

/** The blocking-query key of the store. Nothing ever changes it. */
const key = 'kv';

/** Answers "no such key". A blocking query first waits for its whole time, or else the client would poll in a loop. */
export async function emptyKvResponse(
  { query, signal }: Pick<ApiRequest, 'query' | 'signal'>,
  cluster: ConsulCluster,
): Promise<RouteResponse> {
  assertDatacenter(query, cluster.datacenter);
  const wait = waitOf(query);
  if (wait !== undefined) await cluster.passes(key, wait, signal);
  return new RouteResponse(404, '', {
    'X-Consul-Index': String(cluster.indexes.of(key)),
    'X-Consul-Knownleader': 'true',
    'X-Consul-Lastcontact': '0',
  });
}
