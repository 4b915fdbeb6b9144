/** Filters a service's instances and groups them by reliability. Caches the result until the service changes. */

import type { ServiceInstance } from '../api.ts';
import type { ResolveRequest } from './resolve-request.ts';
import { healthRank, healthRankForKey, isFit, isMeant, mayFillUp } from './selection.ts';
import type { Selection } from './selection.ts';

/** Instances grouped by reliability. The most reliable group comes first. No group is empty. */
type Levels<T> = readonly (readonly T[])[];

export interface Ranking<T> {
  /** The instances that match both the filters and the option `healthy`. */
  readonly fit: Levels<T>;
  readonly fitCount: number;
  /** The instances that match the filters but are unhealthy. They are used only to reach `minHealthy`. */
  readonly others: Levels<T>;
}

/** Maximum number of cached rankings per service, one per set of filters. At the limit, the cache is cleared. */
const rankingsMax = 100;

/** The cached rankings, keyed by a service's instance array. Each change creates a new array, and so a new key. */
const rankings = new WeakMap<readonly unknown[], Map<string, Ranking<unknown>>>();

export function ranked<T extends ServiceInstance<unknown>>(
  instances: readonly T[],
  { selection, strategy }: Pick<ResolveRequest, 'selection' | 'strategy'>,
): Ranking<T> {
  const isByKey = strategy === 'rendezvous';
  const { healthy, zone, hasPort, tags } = selection;
  const key = JSON.stringify([isByKey, healthy, zone, hasPort, ...tags]);
  const known = rankings.get(instances) ?? new Map<string, Ranking<unknown>>();
  rankings.set(instances, known);
  const found = known.get(key);
  // The cast is safe, because the cached ranking was made from this same array.
  if (found !== undefined) return found as Ranking<T>;
  if (known.size >= rankingsMax) known.clear();
  const ranking = rank(instances, selection, isByKey ? healthRankForKey : healthRank);
  known.set(key, ranking);
  return ranking;
}

function rank<T extends ServiceInstance<unknown>>(
  instances: readonly T[],
  selection: Selection,
  rate: typeof healthRank,
): Ranking<T> {
  const fit: T[][] = [];
  const unfit: T[] = [];
  let [fitCount, hasLive] = [0, false];
  for (const instance of instances) {
    if (!isMeant(instance, selection)) continue;
    hasLive ||= instance.nodeStatus !== 'failed';
    if (isFit(instance, selection)) {
      (fit[rate(instance)] ??= []).push(instance);
      fitCount += 1;
    } else if (mayFillUp(instance)) unfit.push(instance);
  }
  const others: T[][] = [];
  for (const instance of unfit) {
    // Members that are long gone may only have lost gossip. So they are the last resort once all others have failed too.
    if (!hasLive || instance.isLongGone !== true) (others[rate(instance)] ??= []).push(instance);
  }
  // A level without instances is a hole in the array. `flat(0)` removes the holes.
  return { fit: fit.flat(0), fitCount, others: others.flat(0) };
}
