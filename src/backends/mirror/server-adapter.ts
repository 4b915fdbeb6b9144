/** Adapts a server, such as Consul, so that it can be mirrored or compared with another registry. */

import { auditTime, merge, startWith } from 'rxjs';

import type { ServerRegistryOptions } from '../settings/server-options.ts';
import type { Registry } from '../../registry/api.ts';
import { mirrorService } from '../../registry/comparison.ts';
import { registryLimitOptions } from '../../registry/options/registry-options.ts';
import type { ServerRegistry } from '../server-registry.ts';
import { pacedReads } from './paced-reads.ts';
import { ServerWriter } from './server-writer.ts';
import { gatherMs } from './registry-adapter.ts';
import type { RegistryAdapter, Snapshot } from './registry-adapter.ts';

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

/** Limits a mirror to 200 renewals a second, if each copy needs its own and the TTL allows it. */
const renewMsEach = 5;

export type ConnectServer = (options: ServerRegistryOptions) => Promise<Registry>;

/** Connects to a server, such as Consul, for mirroring or comparison. By default, watches all services. */
export async function serverAdapter(
  connect: ConnectServer,
  services?: readonly string[],
  { renewsEachCopy = false, writesMax }: CopyRules = {},
): Promise<RegistryAdapter> {
  const open = connect as (options: ServerRegistryOptions) => Promise<ServerRegistry>; // Every backend returns one.
  const registry = await open({});
  const read = (): Snapshot => ({
    instances: (services ?? [...registry.services.keys()]).flatMap((name) => registry.listed(name)),
    outdated: registry.freeze.isFrozen ? registry.freeze.text : '',
  });
  const change$ = merge(registry.changed$, registry.freeze$).pipe(auditTime(gatherMs));
  return {
    snapshot$: pacedReads(change$.pipe(startWith(undefined)), read),
    openWriter: (name, ttlMs, renewMs) => {
      // Further registries write the copies. They watch only a name without instances, because they need to read nothing.
      const options = { limits: widest, services: [`${mirrorService}-none`] };
      return ServerWriter.open({
        name,
        ttlMs,
        renewMs,
        renewMsEach: renewsEachCopy ? renewMsEach : 0,
        copiesMax: renewsEachCopy ? copiesMax.withOwnRenewals : copiesMax.withSharedLeases,
        writesMax,
        connect: (own) => open({ ...options, ...own }),
        now: () => performance.now(),
      });
    },
    remove: ({ node, id }) => registry.removeEntry(node, id),
    [Symbol.asyncDispose]: () => registry.close(),
  };
}
