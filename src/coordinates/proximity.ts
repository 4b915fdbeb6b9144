/** Pure functions that estimate distances between members. Both the worker and the main thread use them. */

import type { Coordinate } from './coordinate.ts';
import { areCompatible, distance } from './coordinate.ts';

/** The network coordinates of the members, keyed by member name. */
export type CoordinateView = ReadonlyMap<string, Coordinate>;

/**
 * Returns the estimated round-trip time in ms between two members, or `undefined` if either coordinate is unknown.
 * The estimate is never negative. It also works for members that have never pinged each other.
 */
export function rttMs(view: CoordinateView, a: string, b: string): number | undefined {
  const [from, to] = [view.get(a), view.get(b)];
  if (from === undefined || to === undefined || !areCompatible(from, to)) return undefined;
  return Math.max(0, distance(from, to) * 1_000);
}

/** A sort key for the distance between two members. It is lowest for `from` itself, and highest if it is unknown. */
export function remoteness(view: CoordinateView, from: string, to: string): number {
  return to === from ? -1 : (rttMs(view, from, to) ?? Infinity);
}

/**
 * Sorts items by network distance, nearest first. Each item belongs to a member, and distances are measured from the
 * member named `from`. The items of `from` come first, and items with an unknown coordinate come last. Items at the
 * same distance keep their order.
 */
export function nearestFirst<T>(
  view: CoordinateView,
  from: string,
  items: Iterable<T>,
  nameOf: (item: T) => string,
): readonly T[] {
  return Array.from(items, (item) => ({ item, rtt: remoteness(view, from, nameOf(item)) }))
    .sort((a, b) => (a.rtt === b.rtt ? 0 : a.rtt - b.rtt))
    .map(({ item }) => item);
}
