/**
 * Remembers the last incarnation of each member that SWIM has forgotten, for as long as Serf lists the member. In
 * memberlist, a forgotten node returns with any alive message. So the outdated list of one machine can make a member
 * that has left join again, and then fail.
 */

import type { Fact } from '../../model/fact.ts';
import type { Member } from '../../model/member.ts';

export class Tombstones {
  readonly #incarnations = new Map<string, number>();

  /** Called for each fact, with the member's record from before the fact. */
  fact({ kind, name }: Fact, before: Member | undefined): void {
    if (kind === 'node-joined' || kind === 'member-reaped') this.#incarnations.delete(name);
    else if (kind === 'node-forgotten' && before !== undefined && before.memberState !== 'none') {
      this.#incarnations.set(name, before.incarnation);
    }
  }

  incarnationOf({ name, incarnation }: Member): number {
    return this.#incarnations.get(name) ?? incarnation;
  }

  /**
   * Whether a member has left with this incarnation or a later one. A new process of the member hears of its tombstone
   * in the answer to its join or to a ping, and returns with a higher incarnation.
   */
  covers(member: Member, incarnation: number): boolean {
    return member.memberState === 'left' && incarnation <= this.incarnationOf(member);
  }
}
