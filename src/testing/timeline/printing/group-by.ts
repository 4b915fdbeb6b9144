/** `Map.groupBy`, which Node.js 20 lacks. */

export function groupBy<Item, Key>(
  items: Iterable<Item>,
  keyOf: (item: Item) => Key,
): Map<Key, Item[]> {
  const groups = new Map<Key, Item[]>();
  for (const item of items) {
    const key = keyOf(item);
    const group = groups.get(key) ?? [];
    group.push(item);
    groups.set(key, group);
  }
  return groups;
}

/** Returns the most frequent item and its share of all items. Of two that are as frequent, the first wins. */
export function commonest<Item>(items: readonly Item[]): { item?: Item; share: number } {
  let best: { item?: Item; share: number } = { share: 0 };
  for (const [item, { length }] of groupBy(items, (each) => each)) {
    const share = length / items.length;
    if (share > best.share) best = { item, share };
  }
  return best;
}
