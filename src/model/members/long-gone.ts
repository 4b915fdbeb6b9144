/** Tells a member that has failed a moment ago from one that has been gone for long. */

import type { Member } from './member.ts';

/**
 * After this time, a member has probably been replaced. It is longer than a reboot. Such a member stays listed, and can
 * return, but younger nodes have never heard of it. So nothing on which the nodes must agree may depend on it.
 */
export const longGoneMs = 600_000;

export function isLongGone({ goneSince }: Pick<Member, 'goneSince'>, now: number): boolean {
  return goneSince !== undefined && now >= goneSince + longGoneMs;
}

/** Leaves out the instances of members that are long gone, unless there are no others. */
export function withoutLongGone<T extends { readonly isLongGone?: boolean | undefined }>(
  instances: readonly T[],
): readonly T[] {
  const current = instances.filter((instance) => instance.isLongGone !== true);
  return current.length > 0 ? current : instances;
}
