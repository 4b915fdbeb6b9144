/**
 * Compares the services of two registries. Two instances match if they have the same service, address and port. Node
 * names and ids are not used for matching, because each registry assigns its own.
 */

import { isDeepStrictEqual } from 'node:util';

import { nameKey } from '../model/services/service.ts';
import type { ServiceInstance } from './api.ts';
import { mirrorIdMark, mirrorMark, sharedIdMark } from './lookup/identity.ts';

/** The two values of a field: `from` in the first registry, and `to` in the second. */
export interface FieldDifference {
  readonly from: unknown;
  readonly to: unknown;
}

/** An instance on which two registries disagree. */
export interface Difference {
  readonly service: string;
  readonly address: string;
  readonly port: number;
  /** `missing`: only in the first registry. `extra`: only in the second. `differs`: in both, but not equal. */
  readonly kind: 'missing' | 'extra' | 'differs';
  /** The fields that differ, by name. Empty unless `kind` is `differs`. */
  readonly fields: Readonly<Record<string, FieldDifference>>;
}

/** The name of the service that each `folkmoot mirror` registers, so that mirrors can find each other. */
export const mirrorService = 'folkmoot-mirror';

/** The services that Consul and `folkmoot mirror` register for themselves. Comparisons ignore them. */
const ownServices: ReadonlySet<string> = new Set(['consul', mirrorService]);

/** Whether an instance should exist in both of the compared registries. */
export function isComparable({ service, nodeStatus, isStale }: ServiceInstance): boolean {
  return (nodeStatus !== 'failed' || isStale) && !ownServices.has(service);
}

export function isCopy({ meta }: ServiceInstance): boolean {
  return Object.hasOwn(meta, mirrorMark);
}

/** The key (service, address and port) by which instances of the two registries are matched. */
export function endpointKey({
  service,
  address,
  port,
}: Pick<ServiceInstance, 'service' | 'address' | 'port'>): string {
  return JSON.stringify([nameKey(service), address, port]);
}

/** Returns the differences between the instances of two registries, ordered by service, address and port. */
export function compareInstances(
  from: readonly ServiceInstance[],
  to: readonly ServiceInstance[],
): readonly Difference[] {
  const first = byEndpoint(from);
  const second = byEndpoint(to);
  const differences: Difference[] = [];
  for (const [key, instance] of first) {
    const other = second.get(key);
    if (other === undefined) differences.push(differenceAt(instance, 'missing'));
    else if (other !== instance) {
      const fields = fieldsBetween(instance, other);
      if (Object.keys(fields).length > 0) {
        differences.push(differenceAt(instance, 'differs', fields));
      }
    }
  }
  for (const [key, instance] of second) {
    if (!first.has(key)) differences.push(differenceAt(instance, 'extra'));
  }
  return differences.toSorted(byServiceAndAddress);
}

function differenceAt(
  { service, address, port }: ServiceInstance,
  kind: Difference['kind'],
  fields: Difference['fields'] = {},
): Difference {
  return { service, address, port, kind, fields };
}

function byServiceAndAddress(a: Difference, b: Difference): number {
  return (
    compareTexts(a.service, b.service) || compareTexts(a.address, b.address) || a.port - b.port
  );
}

function compareTexts(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

/** Keeps one instance per `endpointKey`. An instance and its mirrored copy, for example, have the same key. */
export function byEndpoint(
  instances: readonly ServiceInstance[],
): ReadonlyMap<string, ServiceInstance> {
  const found = new Map<string, ServiceInstance>();
  for (const instance of instances) {
    if (!isComparable(instance)) continue;
    const key = endpointKey(instance);
    const other = found.get(key);
    if (other === undefined || isPreferred(instance, other)) found.set(key, instance);
  }
  return found;
}

const statusRank = { passing: 0, warning: 1, critical: 2 } as const;

/**
 * Whether to keep `a` rather than `b`. Both instances have the same endpoint.
 * The lower `rank` wins. If the ranks are equal, the lower node name and id win.
 */
function isPreferred(a: ServiceInstance, b: ServiceInstance): boolean {
  const rank = (one: ServiceInstance): readonly number[] => [
    isCopy(one) ? 1 : 0,
    one.mode === 'serving' ? 0 : 1,
    statusRank[one.status],
    -one.epoch,
    -one.version,
  ];
  const [mine, others] = [rank(a), rank(b)];
  const at = mine.findIndex((value, index) => value !== others[index]);
  if (at !== -1) return (mine[at] ?? 0) < (others[at] ?? 0);
  return compareTexts(JSON.stringify([a.node, a.id]), JSON.stringify([b.node, b.id])) < 0;
}

function fieldsBetween(a: ServiceInstance, b: ServiceInstance): Difference['fields'] {
  const first = comparedFields(a);
  const second = comparedFields(b);
  const names = Object.keys(first) as readonly (keyof typeof first)[];
  return Object.fromEntries(
    names
      .filter((name) => !isDeepStrictEqual(first[name], second[name]))
      .map((name) => [name, { from: first[name], to: second[name] }]),
  );
}

/** The metadata that only tells an instance's identity, and differs between two registries. */
const identityMarks: ReadonlySet<string> = new Set([mirrorMark, mirrorIdMark, sharedIdMark]);

/** The fields by which instances are matched, that each registry sets itself, or that affect no look-up. */
type NotCompared =
  | 'service'
  | 'address'
  | 'port'
  | 'node'
  | 'id'
  | 'givenAddress'
  | 'nodeStatus'
  | 'isStale'
  | 'isLongGone'
  | 'isTimedOut'
  | 'epoch'
  | 'version'
  | 'time'
  | 'checks'
  | 'nodeHealth'
  | 'enableTagOverride'
  | 'restartGraceMs'
  | 'maintenanceReason'
  | 'nodeMaintenanceReason';

function comparedFields(
  instance: ServiceInstance,
): Record<Exclude<keyof ServiceInstance, NotCompared>, unknown> {
  const { mode, status, tags, meta, weight, zone } = instance;
  const warningWeight = instance.warningWeight === weight ? undefined : instance.warningWeight;
  const taggedAddresses = { ...instance.taggedAddresses };
  const texts = Object.entries(meta).filter(([key]) => !identityMarks.has(key));
  return {
    mode,
    status,
    tags: tags.toSorted(),
    meta: Object.fromEntries(texts),
    weight,
    warningWeight,
    zone,
    taggedAddresses,
  };
}
