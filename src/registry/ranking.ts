/** Selects the instances of a service, and groups them by how reliable they are. The result is kept until the service changes. */

import type { ServiceInstance } from './api.ts';
import { doubt, isFit, isMeant, mayFillUp } from './selection.ts';
import type { Selection } from './selection.ts';

/** Lists by level of doubt, the lowest level first. None is empty. */
type Levels<T> = readonly (readonly T[])[];

export interface Ranking<T> {
  /** The instances that match the selection. */
  readonly fit: Levels<T>;
  readonly fitCount: number;
  /** Those that match it but for their state, and that `minHealthy` may add. */
  readonly others: Levels<T>;
}

/** The rankings that are kept for one state of a service; with more selections than that, they are made anew. */
const rankingsMax = 100;

/** By the list of instances, which is a new one after each change. */
const rankings = new WeakMap<readonly unknown[], Map<string, Ranking<unknown>>>();

export function ranked<T extends ServiceInstance<unknown>>(
  instances: readonly T[],
  selection: Selection,
): Ranking<T> {
  const { healthy, zone, hasPort, tags } = selection;
  const key = JSON.stringify([healthy, zone, hasPort, ...tags]);
  const known = rankings.get(instances) ?? new Map<string, Ranking<unknown>>();
  rankings.set(instances, known);
  const found = known.get(key);
  // It was made below, of this same list.
  if (found !== undefined) return found as Ranking<T>;
  if (known.size >= rankingsMax) known.clear();
  const ranking = rank(instances, selection);
  known.set(key, ranking);
  return ranking;
}

function rank<T extends ServiceInstance<unknown>>(
  instances: readonly T[],
  selection: Selection,
): Ranking<T> {
  const meant = instances.filter((instance) => isMeant(instance, selection));
  const fit = meant.filter((instance) => isFit(instance, selection));
  const others = meant.filter((instance) => !isFit(instance, selection) && mayFillUp(instance));
  return { fit: byDoubt(fit), fitCount: fit.length, others: byDoubt(others) };
}

function byDoubt<T extends ServiceInstance<unknown>>(instances: readonly T[]): Levels<T> {
  const levels: T[][] = [];
  for (const instance of instances) (levels[doubt(instance)] ??= []).push(instance);
  // `flat` skips the holes of levels without an instance.
  return levels.flat(0);
}
