/** Adapts a server, such as Consul, so that it can be mirrored or compared with another registry. */

import { auditTime, merge, startWith } from 'rxjs';

import type { ServerRegistryOptions } from '../settings/server-options.ts';
import type { Registry } from '../../registry/api.ts';
import { mirrorService } from '../../registry/comparison.ts';
import { registryLimitOptions } from '../../registry/options/registry-options.ts';
import type { ServiceRegistry } from '../../registry/service-registry.ts';
import { pacedReads } from './paced-reads.ts';
import { ServerOffers } from './server-offers.ts';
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

/** How a mirror writes to one kind of server. */
export interface CopyRules {
  /** Whether each copy needs a renewal of its own, rather than sharing a lease. */
  readonly renewsEachCopy?: boolean;
  /** Raise this only for a pipelined protocol. Over HTTP, waiting writes time out, and delay the renewals. */
  readonly writesMax?: number;
}

/** Maximum number of one mirror's copies. Each request costs a Consul agent more, the more services it has. */
const copiesMax = { withSharedLeases: 16_384, withOwnRenewals: 1_536 };

export type ConnectServer = (options: ServerRegistryOptions) => Promise<Registry>;

/** Connects to a server, such as Consul, for mirroring or comparison. By default, watches all services. */
export async function serverSide(
  connect: ConnectServer,
  services?: readonly string[],
  { renewsEachCopy = false, writesMax }: CopyRules = {},
): Promise<Side> {
  const registry = (await connect({})) as ServiceRegistry; // `connect` always returns a `ServiceRegistry`.
  const read = (): Snapshot => ({
    instances: (services ?? [...registry.services.keys()]).flatMap((name) => registry.listed(name)),
    outdated: registry.freeze.isFrozen ? registry.freeze.text : '',
  });
  const change$ = merge(registry.changed$, registry.freeze$).pipe(auditTime(gatherMs));
  return {
    snapshot$: pacedReads(change$.pipe(startWith(undefined)), read),
    offers: (name, ttlMs) => {
      // Further registries write the copies. They watch just one service, because each watch can cost a connection.
      // A registry renews as often as the shortest TTL that it reads demands. So it reads no mirrors if that is costly.
      const watched = renewsEachCopy ? `${mirrorService}-none` : mirrorService;
      const options = { limits: widest, services: [watched] };
      return ServerOffers.open({
        name,
        ttlMs,
        copiesMax: renewsEachCopy ? copiesMax.withOwnRenewals : copiesMax.withSharedLeases,
        writesMax,
        connect: (own) => connect({ ...options, ...own }),
        now: () => performance.now(),
      });
    },
    [Symbol.asyncDispose]: () => registry.close(),
  };
}
