/** Computes how many copies of partitions each instance would hold in a perfectly even placement. */

export interface Sharer {
  /** The instances of one node have the same number. */
  readonly node: number;
  /** The instances of one zone have the same number. */
  readonly zone: number;
  /** Greater than 0. */
  readonly weight: number;
}

interface Bounded {
  readonly weight: number;
  readonly min: number;
  readonly max: number;
}

/**
 * Divides `count * copies` in proportion to the weights, as far as the rules of placement allow: a node holds a
 * partition at most once, and a zone holds it twice only if every zone holds it. `copies` must not exceed the number of
 * nodes.
 */
export function fairShares<T extends Sharer>(
  sharers: readonly T[],
  count: number,
  copies: number,
): ReadonlyMap<T, number> {
  const byZone = groups(sharers, 'zone');
  const zones = byZone.map((zone) => groups(zone, 'node'));
  const spare = Math.max(0, copies - zones.length);
  const ofZones = divide(
    count * copies,
    zones.map((nodes, zone) => ({
      weight: weightOf(byZone[zone] as readonly T[]),
      min: zones.length <= copies ? count : 0,
      max: count * Math.min(1 + spare, nodes.length),
    })),
  );
  const shares = new Map<T, number>();
  for (const [zone, nodes] of zones.entries()) {
    const bounds = nodes.map((node) => ({ weight: weightOf(node), min: 0, max: count }));
    for (const [index, share] of divide(ofZones[zone] as number, bounds).entries()) {
      const node = nodes[index] as readonly T[];
      for (const one of node) shares.set(one, (share * one.weight) / weightOf(node));
    }
  }
  return shares;
}

/** Divides `total` in proportion to the weights, within each part's bounds (water-filling, by bisection). */
function divide(total: number, parts: readonly Bounded[]): readonly number[] {
  const shareAt = (level: number, { weight, min, max }: Bounded): number =>
    Math.min(max, Math.max(min, level * weight));
  let [low, high] = [0, total];
  for (let step = 0; step < 60; step += 1) {
    const middle = (low + high) / 2;
    let sum = 0;
    for (const part of parts) sum += shareAt(middle, part);
    if (sum < total) low = middle;
    else high = middle;
  }
  return parts.map((part) => shareAt(high, part));
}

function groups<T extends Sharer>(sharers: readonly T[], by: 'node' | 'zone'): readonly T[][] {
  const found: T[][] = [];
  for (const sharer of sharers) (found[sharer[by]] ??= []).push(sharer);
  // The array has a hole for each number that does not occur, which `filter` skips.
  return found.filter(() => true);
}

function weightOf(sharers: readonly Sharer[]): number {
  return sharers.reduce((sum, { weight }) => sum + weight, 0);
}
