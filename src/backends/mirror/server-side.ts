/** A registry on a server, such as Consul, as one side. */

import { auditTime, map, merge, startWith } from 'rxjs';

import type { ServerRegistryOptions } from '../server-options.ts';
import type { Registry } from '../../registry/api.ts';
import { mirrorService } from '../../registry/comparison.ts';
import { registryLimitRules } from '../../registry/registry-options.ts';
import type { ServiceRegistry } from '../../registry/service-registry.ts';
import { registryOffers } from './offers.ts';
import { gatherMs } from './side.ts';
import type { Side, Snapshot } from './side.ts';

/** Copies may be as large as the originals, to which the limits of another registry have applied. */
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

/** `services`: default all. `connect` opens a registry with the given options, beside those that say where the server is. */
export async function serverSide(
  connect: ConnectServer,
  services?: readonly string[],
): Promise<Side> {
  const registry = (await connect({})) as ServiceRegistry; // All registries of this package are.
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
      // It only writes, and to follow a service can take a connection.
      const options = { name, ttlMs, limits: widest, services: [mirrorService] };
      return registryOffers(await connect(options));
    },
    [Symbol.asyncDispose]: () => registry.close(),
  };
}
