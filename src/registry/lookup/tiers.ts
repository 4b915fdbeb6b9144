/** Groups instances by zone and distance, for the strategies `zone-first` and `least-rtt`. */

import { remoteness } from '../../coordinates/proximity.ts';
import type { CoordinateView } from '../../coordinates/proximity.ts';
import type { ServiceInstance } from '../api.ts';
import { perList } from './per-list.ts';

type Placed = Pick<ServiceInstance, 'node' | 'zone'>;

/** Groups of equally good instances, the best group first. No group is empty. */
type Tiers<T> = readonly (readonly T[])[];

export interface Vantage {
  /** The member from which round-trip times are measured. `undefined` if the order does not depend on these times. */
  readonly near: string | undefined;
  readonly coordinates: CoordinateView;
}

interface CachedTiers extends Vantage {
  readonly zone: string | undefined;
  readonly tiers: Tiers<Placed>;
}

/** Maximum number of cached groupings of one list. The oldest is dropped first. */
const groupingsMax = 8;

const groupingsOf = perList((): CachedTiers[] => []);

/** The instances in `zone` come first, if it is given. The result is cached until instances or coordinates change. */
export function tiersOf<T extends Placed>(
  instances: readonly T[],
  vantage: Vantage,
  zone?: string,
): Tiers<T> {
  const { near, coordinates } = vantage;
  const cached = groupingsOf(instances);
  const found = cached.find(
    (one) => one.near === near && one.zone === zone && one.coordinates === coordinates,
  );
  // The cast is safe, because the cached tiers were made from this same array.
  if (found !== undefined) return found.tiers as Tiers<T>;
  const inside = instances.filter((instance) => instance.zone === zone);
  const outside = instances.filter((instance) => instance.zone !== zone);
  const tiers = [...byDistance(inside, vantage), ...byDistance(outside, vantage)];
  const outdated = cached.findIndex((one) => one.near === near && one.zone === zone);
  if (outdated !== -1) cached.splice(outdated, 1);
  if (cached.push({ near, coordinates, zone, tiers }) > groupingsMax) cached.shift();
  return tiers;
}

function byDistance<T extends Placed>(
  instances: readonly T[],
  { near, coordinates }: Vantage,
): Tiers<T> {
  const tiers = new Map<number, T[]>();
  for (const instance of instances) {
    const distance = near === undefined ? 0 : remoteness(coordinates, near, instance.node);
    tiers.getOrInsert(distance, []).push(instance);
  }
  return Array.from(Float64Array.from(tiers.keys()).sort(), (key) => tiers.get(key) as T[]);
}
