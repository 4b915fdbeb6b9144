/** Filters a service's instances and groups them by reliability. Caches the result until the service changes. */

import type { ServiceInstance } from '../api.ts';
import { perList } from './per-list.ts';
import type { ResolveRequest } from './resolve-request.ts';
import { healthRank, healthRankForKey, isFit, isMeant, mayFillUp, selected } from './selection.ts';
import type { Selection } from './selection.ts';
import type { Where } from './where.ts';

/** Instances grouped by reliability. The most reliable group comes first. No group is empty. */
export type Levels<T> = readonly (readonly T[])[];

export interface Ranking<T> {
  /** The instances that match both the filters and the option `healthy`. */
  readonly fit: Levels<T>;
  readonly fitCount: number;
  /** The instances that match the filters but are unhealthy. They are used only to reach `minHealthy`. */
  others(this: void): Levels<T>;
}

/** Maximum number of cached rankings per service, one per set of filters. At the limit, the cache is cleared. */
const rankingsMax = 100;

type Rankings = Map<string, Ranking<unknown>>;

const plainRankingsOf = perList((): Rankings => new Map());

/** The rankings of a predicate end with that predicate, and displace no others. */
const rankingsByWhere = perList(() => new WeakMap<Where, Rankings>());

function rankingsOf(instances: readonly unknown[], where: Where | undefined): Rankings {
  if (where === undefined) return plainRankingsOf(instances);
  const byWhere = rankingsByWhere(instances);
  const known: Rankings = byWhere.get(where) ?? new Map();
  byWhere.set(where, known);
  return known;
}

export function ranked<T extends ServiceInstance<unknown>>(
  instances: readonly T[],
  { selection, strategy }: Pick<ResolveRequest, 'selection' | 'strategy'>,
): Ranking<T> {
  const isByKey = strategy === 'rendezvous';
  const { healthy, zone, hasPort, tags, where } = selection;
  const key = JSON.stringify([isByKey, healthy, zone, hasPort, ...tags]);
  const known = rankingsOf(instances, where);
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
  const fit = selected(instances, selection);
  let others: Levels<T> | undefined;
  return {
    fit: inLevels(fit, rate),
    fitCount: fit.length,
    others: () => (others ??= inLevels(fillingUp(instances, fit, selection), rate)),
  };
}

function fillingUp<T extends ServiceInstance<unknown>>(
  instances: readonly T[],
  fit: readonly T[],
  selection: Selection,
): readonly T[] {
  const unfit = instances.filter((one) => !isFit(one, selection) && isMeant(one, selection));
  const hasLive = [...fit, ...unfit].some(({ nodeStatus }) => nodeStatus !== 'failed');
  // Members that are long gone may only have lost gossip. So they are the last resort once all others have failed too.
  return unfit.filter((one) => mayFillUp(one) && (!hasLive || one.isLongGone !== true));
}

function inLevels<T extends ServiceInstance<unknown>>(
  instances: readonly T[],
  rate: typeof healthRank,
): Levels<T> {
  const levels: T[][] = [];
  for (const instance of instances) (levels[rate(instance)] ??= []).push(instance);
  // A level without instances is a hole in the array. `flat(0)` removes the holes.
  return levels.flat(0);
}
