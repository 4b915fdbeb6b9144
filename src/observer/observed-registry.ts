/** The read-only registry of an observer. It reads a copy of one member's catalogue of services. */

import type { CoordinateView } from '../coordinates/proximity.ts';
import { FolkmootError } from '../model/error.ts';
import type { Member } from '../model/members/member.ts';
import type { CheckOutput } from '../model/services/service.ts';
import type { Registry } from '../registry/api.ts';
import type { FolkmootRegistry } from '../registry/partitions/api.ts';
import { systemClock } from '../registry/clock.ts';
import { gossipAddressIn } from '../registry/gossip-addresses.ts';
import { Registrations } from '../registry/own-services/registrations.ts';
import { RoundRobin } from '../registry/lookup/round-robin.ts';
import { ServiceRegistry } from '../registry/service-registry.ts';
import { parseServiceName } from '../registry/options/service-values.ts';
import type { ServiceView } from '../registry/view/service-view.ts';
import { TypedInstances } from '../registry/lookup/typed-instances.ts';
import type { ObserverLink } from './observer-link.ts';
import type { ResolvedObserverOptions } from './observer-options.ts';

/** The read-only methods of a registry. Folkmoot's service clients accept this type in place of a full registry. */
export type ObservedRegistry = Pick<
  Registry,
  | 'isReady'
  | 'ready'
  | 'resolve'
  | 'pick'
  | 'watch'
  | 'waitFor'
  | 'follow'
  | 'outputs'
  | 'services'
  | 'services$'
  | 'freeze'
  | 'freeze$'
>;

/** An empty table of network coordinates. An observer has no coordinates, so it cannot sort by distance (`near`). */
const nowhere: CoordinateView = new Map();

export function observedRegistry(
  view: ServiceView,
  members: ReadonlyMap<string, Member>,
  link: ObserverLink,
  { registry: options, log }: ResolvedObserverOptions,
): ObservedRegistry & Pick<FolkmootRegistry, 'partitions'> {
  const { zone } = options;
  return new ServiceRegistry({
    options,
    host: { log },
    clock: systemClock,
    view,
    gossipAddressOf: gossipAddressIn(members),
    source: {
      parseName: parseServiceName,
      outputs: async (node, id) => ({
        outputs: (await link.ask('folkmoot-outputs', { node, id })) as readonly CheckOutput[],
      }),
      stats: refuse,
      ended: (service) =>
        new FolkmootError(
          'ERR_STATE',
          `There will be no more changes of ${service}: the observer is closed.`,
          { state: 'closed' },
        ),
    },
    typed: new TypedInstances(log),
    tools: {
      node: '',
      zone,
      random: Math.random,
      roundRobin: new RoundRobin(),
      coordinates: () => nowhere,
    },
    resolveService: refuse,
    resolveDefined: refuse,
    resolveNodeRecord: refuse,
    registrations: new Registrations({
      ask: refuse,
      log,
      servicesMax: 0,
      nodeAddress: '',
      instance: refuse,
      pause: refuse,
    }),
    close: refuse,
  });
}

/** A stub for the registry methods that an observer lacks. The type `ObservedRegistry` hides these methods. */
function refuse(): never {
  const message =
    "An observer's registry only finds services. For all else, create a node and its registry.";
  throw new FolkmootError('ERR_STATE', message, { state: 'observing' });
}
