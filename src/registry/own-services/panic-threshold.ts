/**
 * Under overload, the checks of all instances time out together, whatever is full. Taking the instances out would turn
 * overload into an outage. So, as with Envoy's panic threshold, an instance is needed while fewer than half of its
 * service are healthy, and a timeout is then only a warning. Its own node decides that, so the rule holds for every
 * reader.
 *
 * Instances that hang also time out. But then the remaining instances stay healthy under the whole load. So no instance
 * is needed while another is steady, which means that it is healthy and has not just recovered.
 */

import { isKeptCheck } from '../../model/kept-check.ts';
import { withoutLongGone } from '../../model/long-gone.ts';
import { nodeRecordService } from '../../model/service.ts';
import type { ServiceInstance } from '../api.ts';
import type { Clock } from '../clock.ts';
import type { RegistryView } from '../registry-parts.ts';
import type { Registrations } from './registrations.ts';

/** How long a recovered instance must stay healthy. With the defaults, a check can fail again within this time. */
const steadyAfterMs = 60_000;

/** When each instance becomes steady: `Infinity` while it is unhealthy, and no entry before it was first healthy. */
type SteadyTimes = ReadonlyMap<string, number>;

export function followPanicThreshold(
  self: string,
  view: RegistryView,
  registrations: Registrations,
  clock: Clock,
): void {
  const isOwn = (one: ServiceInstance | undefined): boolean =>
    one?.node === self && one.checks.length > 0;
  /** The services of which this node has an instance with checks. */
  const followed = new Map<string, { times: SteadyTimes; cancel: (() => void) | undefined }>();

  const decide = (service: string): void => {
    const before = followed.get(service);
    before?.cancel?.();
    const instances = withoutLongGone(view.index.instancesOf(service));
    const own = instances.filter(isOwn);
    if (own.length === 0) return void followed.delete(service);
    const now = clock.now();
    const serving = instances.filter(isServing);
    const times = steadyTimes(serving, before?.times, now);
    const healthy = [...times.values()].filter(Number.isFinite);
    const steady = healthy.filter((time) => time <= now).length;
    const nextAt = healthy.reduce((at, time) => (time > now ? Math.min(at, time) : at), Infinity);
    const cancel = nextAt < Infinity ? clock.after(nextAt - now, () => decide(service)) : undefined;
    followed.set(service, { times, cancel });
    for (const instance of own) {
      const time = times.get(keyOf(instance)) ?? Infinity;
      const areFewOthersHealthy = 2 * (healthy.length - Number(time < Infinity)) < serving.length;
      const isOtherSteady = steady > Number(time <= now);
      // Without a second instance, nothing tells overload from a hang.
      const isNeeded = instances.length > 1 && areFewOthersHealthy && !isOtherSteady;
      registrations.setNeeded(instance.id, isNeeded);
    }
  };

  view.changed$.subscribe({
    next: (services) => {
      for (const [service, changes] of services) {
        if (service === nodeRecordService) continue;
        if (followed.has(service) || changes.some(({ now }) => isOwn(now))) decide(service);
      }
    },
    complete: () => {
      for (const { cancel } of followed.values()) cancel?.();
    },
  });
}

function steadyTimes(
  serving: readonly ServiceInstance[],
  before: SteadyTimes | undefined,
  now: number,
): SteadyTimes {
  // An instance that is added to an overloaded service must not get the whole load at once.
  const firstTime = serving.some(isKept) ? now + steadyAfterMs : now;
  const times = new Map<string, number>();
  for (const instance of serving) {
    const key = keyOf(instance);
    const time = before?.get(key);
    if (instance.status !== 'critical' && !isKept(instance))
      times.set(key, Math.min(time ?? firstTime, now + steadyAfterMs));
    else if (time !== undefined) times.set(key, Infinity);
  }
  return times;
}

function keyOf({ node, id }: ServiceInstance): string {
  return `${node}\0${id}`;
}

/** A kept instance does not count as healthy, so that no decision changes that of another node. */
function isKept({ checks }: ServiceInstance): boolean {
  return checks.some(isKeptCheck);
}

function isServing({ mode, nodeStatus }: ServiceInstance): boolean {
  return mode === 'serving' && nodeStatus !== 'failed';
}
