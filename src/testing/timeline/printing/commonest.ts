/** Finds the usual item of a list. */

/** Returns the most frequent item and its share of all items. Of two that are as frequent, the first wins. */
export function commonest<Item>(items: readonly Item[]): { item?: Item; share: number } {
  let best: { item?: Item; share: number } = { share: 0 };
  for (const [item, { length }] of Map.groupBy(items, (each) => each)) {
    const share = length / items.length;
    if (share > best.share) best = { item, share };
  }
  return best;
}
