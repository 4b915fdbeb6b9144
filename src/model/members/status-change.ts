/** The types for a member's status as users see it, and for a change of that status. */

import type { Cause } from './fact.ts';
import type { Member, MemberStatus } from './member.ts';

/** The status of a member. `none` means that the node is not a member, because it is unknown or was removed. */
export type LifecycleState = MemberStatus | 'none';

/** A change of a member's status, as `status$` emits it. */
export interface StatusChange {
  /** The member's record after the change. If the member was removed, the field holds the last known record. */
  readonly member: Member;
  readonly from: LifecycleState;
  readonly to: LifecycleState;
  /** When the status changed, in Unix milliseconds by this node's clock. */
  readonly at: number;
  readonly cause: Cause;
}

/** Returns the member's status. Returns `none` if the member is unknown, or is not in Serf's member list. */
export function lifecycleStateOf(member: Member | undefined): LifecycleState {
  return member === undefined || member.memberState === 'none' ? 'none' : member.status;
}

/** Whether a member with this status is still running, as far as this node knows. */
export function isLive(status: LifecycleState | undefined): boolean {
  return status === 'alive' || status === 'suspect' || status === 'leaving';
}
