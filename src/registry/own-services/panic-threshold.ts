/**
 * Under overload, the checks of all instances time out together, whatever is full. Taking the instances out would turn
 * overload into an outage. So, as in Envoy's panic mode, a timeout is only a warning while the instance is needed. Its
 * own node decides that, so the rule holds for every reader.
 *
 * The threshold is one healthy instance, not Envoy's half. Instances that hang also time out, and must take no
 * requests from one that works.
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
      const serving = instances.filter(({ mode }) => mode === 'serving').length;
      const healthy = instances.filter(isHealthy).length;
      const own = instances.filter(isOwn);
      if (own.length === 0) followed.delete(service);
      for (const instance of own) {
        const others = healthy - Number(isHealthy(instance));
        // Without a second instance that takes requests, nothing tells overload from a hang.
        registrations.setNeeded(instance.id, serving > 1 && others === 0);
      }
    }
  });
}

/** An instance that has timed out does not count, so that no decision changes that of another node. */
function isHealthy({ mode, nodeStatus, status, isTimedOut = false }: ServiceInstance): boolean {
  return mode === 'serving' && nodeStatus !== 'failed' && status !== 'critical' && !isTimedOut;
}
