/** Tells when a member got its status. Its record does not: it knows neither when a leave began, nor a quick restart. */

import { capabilityKey } from '../catalogue/capability.ts';
import type { Fact } from '../model/members/fact.ts';
import { sameTags } from '../model/members/member.ts';
import type { Member, MemberStatus } from '../model/members/member.ts';

export interface StatusStart {
  readonly at: number;
  /** Whether `at` is the time of the push/pull that first listed the node. That tells nothing of its age. */
  readonly isFirstSight: boolean;
}

/** The start that `fact` gives a member, whose record it has changed from `before` to `after`. `undefined` if none. */
export function statusStartOf(
  fact: Fact,
  before: Member | undefined,
  after: Member | undefined,
): StatusStart | undefined {
  const statusBefore = listedStatusOf(before);
  if (statusBefore === listedStatusOf(after) && !mayBeRestart(fact, before)) return undefined;
  const isFirstSight = statusBefore === undefined && fact.cause.kind === 'push-pull';
  return { at: fact.at, isFirstSight };
}

/**
 * Whether another member may have restarted before anybody missed it. The tag of its registry tells, because each
 * process has another one. Without that tag, the only sign is a higher incarnation that has no visible reason.
 */
export function mayBeRestart(fact: Fact, before: Member | undefined): boolean {
  if (fact.kind !== 'node-refreshed' || before?.status !== 'alive') return false;
  if (fact.cause.kind !== 'gossip' && fact.cause.kind !== 'push-pull') return false;
  const registryTag = before.tags.get(capabilityKey);
  if (registryTag !== undefined) return fact.tags.get(capabilityKey) !== registryTag;
  return sameTags(before.tags, fact.tags);
}

/** `undefined` if Serf does not list the node. */
export function listedStatusOf(member: Member | undefined): MemberStatus | undefined {
  return member?.memberState === 'none' ? undefined : member?.status;
}
