/** Uses a server, such as Consul, as one of the two registries in a mirror or comparison. */

import { auditTime, map, merge, startWith } from 'rxjs';

import type { ServerRegistryOptions } from '../server-options.ts';
import type { Registry } from '../../registry/api.ts';
import { mirrorService } from '../../registry/comparison.ts';
import { registryLimitRules } from '../../registry/registry-options.ts';
import type { ServiceRegistry } from '../../registry/service-registry.ts';
import { registryOffers } from './offers.ts';
import { gatherMs } from './side.ts';
import type { Side, Snapshot } from './side.ts';

/** Copies get the highest possible limits, because the source registry may allow larger services than the default. */
const widest = Object.fromEntries(
  (
    [
      'recordBytesMax',
      'servicesPerNodeMax',
      'nodeBytesMax',
      'serviceIdBytesMax',
      'metaBytesMax',
      'tagsMax',
      'checksMax',
    ] as const
  ).map((name) => [name, registryLimitRules[name].max]),
);

export type ConnectServer = (options: ServerRegistryOptions) => Promise<Registry>;

/** `connect` opens a registry on the server with additional options. `services` defaults to all services. */
export async function serverSide(
  connect: ConnectServer,
  services?: readonly string[],
): Promise<Side> {
  const registry = (await connect({})) as ServiceRegistry; // Every Folkmoot registry has this class.
  const read = (): Snapshot => ({
    instances: (services ?? [...registry.services.keys()]).flatMap((name) => registry.listed(name)),
    outdated: registry.freeze.isFrozen ? registry.freeze.text : '',
  });
  return {
    snapshot$: merge(registry.changed$, registry.freeze$).pipe(
      auditTime(gatherMs),
      startWith(undefined),
      map(read),
    ),
    offers: async (name, ttlMs) => {
      // This registry only writes. So it follows just one service, because each followed service can cost a connection.
      const options = { name, ttlMs, limits: widest, services: [mirrorService] };
      return registryOffers(await connect(options));
    },
    [Symbol.asyncDispose]: () => registry.close(),
  };
}
