/** The endpoints `event/…`: user events, which go to all members. */

import type { ConsulCluster } from './cluster.ts';
import { ConsulError, assertDatacenter } from './consul-request.ts';
import type { ApiRequest } from './consul-request.ts';
import { eventShape } from './event-log.ts';
import type { AgentRoute, ReadRoute, Routes } from './route.ts';
import { refuseFilter } from './scope.ts';

export const fireRoutes: Routes<AgentRoute> = {
  'event/fire': { method: 'PUT', run: fire },
};

export const eventRoutes: Routes<ReadRoute> = {
  'event/list': (_, query, { events }) => {
    refuseFilter(query);
    const name = query.get('name') ?? '';
    return {
      key: name === '' ? 'events' : `event/${name}`,
      index: () => events.indexOf(name),
      read: () => events.list(name),
    };
  },
};

async function fire(
  { query, body }: ApiRequest,
  { node, datacenter }: ConsulCluster,
  name: string,
): Promise<object> {
  if (name === '') throw new ConsulError(400, 'Missing name');
  assertDatacenter(query, datacenter);
  if (['node', 'service', 'tag'].some((filter) => (query.get(filter) ?? '') !== '')) {
    const text =
      'An event goes to all members: ?node, ?service and ?tag cannot select some of them';
    throw new ConsulError(501, text);
  }
  const payload = body ?? new Uint8Array();
  const { time } = await node.emit(name, payload);
  // `LTime` is 0, as in Consul. Consul sends this response before it has given the event a Lamport time.
  return { ...eventShape({ name, payload, time }), LTime: 0 };
}
