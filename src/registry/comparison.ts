/**
 * Compares what two registries know of the same services. Instances correspond if clients reach them at the same
 * address and port: their nodes and ids may differ, because each registry has names of its own.
 */

import { isDeepStrictEqual } from 'node:util';

import { nameKey } from '../model/service.ts';
import type { ServiceInstance } from './api.ts';

/** A field that clients can notice, as it is on each side. */
export interface FieldDifference {
  readonly from: unknown;
  readonly to: unknown;
}

export interface Difference {
  readonly service: string;
  readonly address: string;
  readonly port: number;
  /** `missing`: only the first registry has it; `extra`: only the second one has it. */
  readonly kind: 'missing' | 'extra' | 'differs';
  /** For `differs`: the fields that do, by name. */
  readonly fields: Readonly<Record<string, FieldDifference>>;
}

/**
 * The key of the metadata that marks the copies which `folkmoot mirror` has written. Its value is the node of the
 * original.
 */
export const mirrorMark = 'mirrored-from';

/** The service by which mirrors see each other. */
export const mirrorService = 'folkmoot-mirror';

/** The services that servers and mirrors register for themselves. The other side cannot have them. */
const ownServices: ReadonlySet<string> = new Set(['consul', mirrorService]);

/** Whether an instance is to be found in both registries. */
export function isComparable({ service, nodeStatus, isStale }: ServiceInstance): boolean {
  return (nodeStatus !== 'failed' || isStale) && !ownServices.has(service);
}

export function isCopy({ meta }: ServiceInstance): boolean {
  return Object.hasOwn(meta, mirrorMark);
}

/** What clients use to tell instances apart. */
export function endpointKey({
  service,
  address,
  port,
}: Pick<ServiceInstance, 'service' | 'address' | 'port'>): string {
  return JSON.stringify([nameKey(service), address, port]);
}

/** The differences, ordered by service, address and port. */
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
  return differences.toSorted(byPlace);
}

function differenceAt(
  { service, address, port }: ServiceInstance,
  kind: Difference['kind'],
  fields: Difference['fields'] = {},
): Difference {
  return { service, address, port, kind, fields };
}

function byPlace(a: Difference, b: Difference): number {
  return (
    compareTexts(a.service, b.service) || compareTexts(a.address, b.address) || a.port - b.port
  );
}

function compareTexts(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

/** One instance for each endpoint: for a moment, a copy can stand beside its original or another copy. */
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

/** Decides by values alone, so that the order of the instances does not matter. */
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

function comparedFields(instance: ServiceInstance) {
  const { mode, status, tags, meta, weight, zone } = instance;
  const warningWeight = instance.warningWeight === weight ? undefined : instance.warningWeight;
  const taggedAddresses = { ...instance.taggedAddresses };
  const texts = Object.entries(meta).filter(([key]) => key !== mirrorMark);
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
