/** Computes how many copies of partitions each instance would hold in a perfectly even placement. */

export interface Sharer {
  /** The instances of one node have the same number. */
  readonly node: number;
  /** The instances of one zone have the same number. */
  readonly zone: number;
  /** Greater than 0. */
  readonly weight: number;
}

export interface Share<T> {
  readonly sharer: T;
  readonly share: number;
}

interface Bounded {
  readonly weight: number;
  readonly min: number;
  readonly max: number;
}

/**
 * Divides `count * copies` in proportion to the weights, as far as the rules of placement allow: a node holds a
 * partition at most once, and a zone holds it twice only if every zone holds it. `copies` must not exceed the number of
 * nodes. The zones must be numbered without gaps.
 */
export function fairShares<T extends Sharer>(
  sharers: readonly T[],
  count: number,
  copies: number,
): readonly Share<T>[] {
  const byZone: T[][] = [];
  for (const sharer of sharers) (byZone[sharer.zone] ??= []).push(sharer);
  const zones = byZone.map((all) => [...Map.groupBy(all, ({ node }) => node).values()]);
  const spare = Math.max(0, copies - zones.length);
  const ofZones = divide(
    count * copies,
    zones.map((nodes, zone) => ({
      weight: weightOf(byZone[zone] as readonly T[]),
      min: zones.length <= copies ? count : 0,
      max: count * Math.min(1 + spare, nodes.length),
    })),
  );
  const shares: Share<T>[] = [];
  zones.forEach((nodes, zone) => {
    const bounds = nodes.map((node) => ({ weight: weightOf(node), min: 0, max: count }));
    divide(ofZones[zone] as number, bounds).forEach((ofNode, index) => {
      const { weight } = bounds[index] as Bounded;
      for (const sharer of nodes[index] as readonly T[])
        shares.push({ sharer, share: (ofNode * sharer.weight) / weight });
    });
  });
  return shares;
}

/** Divides `total` in proportion to the weights, within each part's bounds (water-filling, by bisection). */
function divide(total: number, parts: readonly Bounded[]): readonly number[] {
  let [low, high] = [0, total];
  for (let step = 0; step < 60; step += 1) {
    const middle = (low + high) / 2;
    if (sumAt(middle, parts) < total) low = middle;
    else high = middle;
  }
  return parts.map((part) => shareAt(high, part));
}

function sumAt(level: number, parts: readonly Bounded[]): number {
  let sum = 0;
  for (let at = 0; at < parts.length; at += 1) sum += shareAt(level, parts[at] as Bounded);
  return sum;
}

function shareAt(level: number, { weight, min, max }: Bounded): number {
  return Math.min(max, Math.max(min, level * weight));
}

function weightOf(sharers: readonly Sharer[]): number {
  return sharers.reduce((sum, { weight }) => sum + weight, 0);
}
