/** Keeps a set equal to the items for which a condition holds. */

export function setMember<T>(set: Set<T>, item: T, isMember: boolean): void {
  if (isMember) set.add(item);
  else set.delete(item);
}
