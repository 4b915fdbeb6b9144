/** Counts the members by state, so that no rule has to walk the member list. */

import type { Member } from '../../model/members/member.ts';

export function isAliveOrSuspect(member: Member | undefined): boolean {
  return member?.nodeState === 'alive' || member?.nodeState === 'suspect';
}

export class Census {
  /** The nodes that SWIM counts as alive or suspect. */
  live = 0;
  /** Total number of times that any node came up or went down. */
  liveChanges = 0;
  /** The members in Serf's list, including the failed and left ones. */
  known = 0;
  failed = 0;
  left = 0;

  replace(before: Member | undefined, after: Member | undefined): void {
    this.#count(before, -1);
    this.#count(after, 1);
    if (isAliveOrSuspect(before) !== isAliveOrSuspect(after)) this.liveChanges += 1;
  }

  /** Counts the members of a checkpoint. They are one change, which makes the engine open its tethers. */
  restore(members: Iterable<Member>): void {
    for (const member of members) this.#count(member, 1);
    this.liveChanges += 1;
  }

  #count(member: Member | undefined, by: 1 | -1): void {
    if (member === undefined) return;
    if (isAliveOrSuspect(member)) this.live += by;
    if (member.memberState !== 'none') this.known += by;
    if (member.memberState === 'failed') this.failed += by;
    if (member.memberState === 'left') this.left += by;
  }
}
