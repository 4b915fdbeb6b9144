/**
 * Counts the members that a change of keys would lock out. If all members would refuse the change, it is harmless. It is
 * then left to them to refuse it, because scripts search for their words. Keys are in base64, as in a list.
 */

interface Listed {
  readonly nodes: number;
  readonly responses: number;
  readonly messages: ReadonlyMap<string, string>;
  readonly keys: ReadonlyMap<string, number>;
  readonly primaryKeys?: ReadonlyMap<string, number>;
}

export function lockedOutByUse(key: string, { nodes, responses, messages, keys }: Listed): number {
  // A member sends a message only with a truncated list, or instead of its list. It may then have the key.
  const lacking = responses - messages.size - (keys.get(key) ?? 0);
  return lacking <= 0 || lacking === nodes ? 0 : lacking;
}

export function lockedOutByRemove(key: string, { nodes, primaryKeys }: Listed): number {
  const users = primaryKeys?.get(key) ?? 0;
  return users === nodes ? 0 : users;
}
