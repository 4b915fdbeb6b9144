/** Adapts a server, such as Consul, so that it can be mirrored or compared with another registry. */

import { auditTime, map, merge, startWith } from 'rxjs';

import type { ServerRegistryOptions } from '../server-options.ts';
import type { Registry } from '../../registry/api.ts';
import { mirrorService } from '../../registry/comparison.ts';
import { registryLimitOptions } from '../../registry/options/registry-options.ts';
import type { ServiceRegistry } from '../../registry/service-registry.ts';
import { registryOffers } from './offers.ts';
import { gatherMs } from './side.ts';
import type { Side, Snapshot } from './side.ts';

/** The highest allowed size limits. The target registry uses them, because copied services may exceed the defaults. */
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
  ).map((name) => [name, registryLimitOptions[name].range.max]),
);

export type ConnectServer = (options: ServerRegistryOptions) => Promise<Registry>;

/** Connects to a server, such as Consul, for mirroring or comparison. By default, watches all services. */
export async function serverSide(
  connect: ConnectServer,
  services?: readonly string[],
): Promise<Side> {
  const registry = (await connect({})) as ServiceRegistry; // `connect` always returns a `ServiceRegistry`.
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
      // This second registry writes the copies. It watches just one service, because each watch can cost a connection.
      const options = { name, ttlMs, limits: widest, services: [mirrorService] };
      return registryOffers(await connect(options));
    },
    [Symbol.asyncDispose]: () => registry.close(),
  };
}
