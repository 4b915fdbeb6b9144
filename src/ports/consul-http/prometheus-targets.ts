/** Lists the services as targets for Prometheus's discovery by HTTP (`http_sd_configs`). */

import { formatAddress } from '../../model/addresses/address.ts';
import { isServiceName } from '../../model/services/service.ts';
import type { ConsulCluster } from './cluster.ts';

/** The targets for all healthy instances that have a port. The URL parameters `service` and `tag` filter the list. */
export function targetsOf(query: URLSearchParams, { registry }: ConsulCluster): readonly object[] {
  const service = query.get('service');
  const tag = query.getAll('tag');
  const names = service === null ? [...registry.services.keys()] : [service].filter(isServiceName);
  return names
    .flatMap((name) => registry.resolve(name, { tag }))
    .filter(({ port }) => port !== 0)
    .map((instance) => ({
      targets: [formatAddress({ ip: instance.address, port: instance.port })],
      labels: {
        __meta_folkmoot_service: instance.service,
        __meta_folkmoot_service_id: instance.id,
        __meta_folkmoot_node: instance.node,
        __meta_folkmoot_zone: instance.zone,
        // Put a comma at both ends of the list, so that a pattern such as `,v1,` also matches the first or last tag.
        __meta_folkmoot_tags: `,${instance.tags.join(',')},`,
      },
    }));
}
