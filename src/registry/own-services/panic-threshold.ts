/**
 * Under overload, the checks of all instances time out together, whatever is full. Taking the instances out would turn
 * overload into an outage. So, as with Envoy's panic threshold, an instance is needed while fewer than half of its
 * service pass, and a timeout is then only a warning. Its own node decides that, so the rule holds for every reader.
 * A warning does not count as passing, so no decision changes that of another node.
 */

import { withoutLongGone } from '../../model/long-gone.ts';
import { nodeRecordService } from '../../model/service.ts';
import type { ServiceInstance } from '../api.ts';
import type { RegistryView } from '../registry-parts.ts';
import type { Registrations } from './registrations.ts';

export function followPanicThreshold(
  self: string,
  view: RegistryView,
  registrations: Registrations,
): void {
  const isOwn = (one: ServiceInstance | undefined): boolean =>
    one?.node === self && one.checks.length > 0;
  /** The services of which this node has an instance with checks. */
  const followed = new Set<string>();
  view.changed$.subscribe((services) => {
    for (const [service, changes] of services) {
      if (service !== nodeRecordService && changes.some(({ now }) => isOwn(now)))
        followed.add(service);
      if (!followed.has(service)) continue;
      const instances = withoutLongGone(view.index.instancesOf(service));
      const serving = instances.filter(isServing);
      const passing = serving.filter(({ status }) => status === 'passing').length;
      const own = instances.filter(isOwn);
      if (own.length === 0) followed.delete(service);
      for (const instance of own) {
        const others = passing - Number(isServing(instance) && instance.status === 'passing');
        // Without a second instance, nothing tells overload from a hang.
        registrations.setNeeded(instance.id, instances.length > 1 && 2 * others < serving.length);
      }
    }
  });
}

function isServing({ mode, nodeStatus }: ServiceInstance): boolean {
  return mode === 'serving' && nodeStatus !== 'failed';
}
