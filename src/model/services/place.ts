/** Identifies an instance in the whole cluster, as the key of a map. */

export function placeOf({ node, id }: { readonly node: string; readonly id: string }): string {
  return JSON.stringify([node, id]);
}
