/**
 * Remembers the last incarnation of each member that SWIM has forgotten, for as long as Serf lists the member. In
 * memberlist, a forgotten node returns with any alive message. So the outdated list of one machine can make a member
 * that has left join again, and then fail.
 */

import type { Address } from '../../model/addresses/address.ts';
import type { Fact } from '../../model/members/fact.ts';
import type { Member } from '../../model/members/member.ts';
import type { StepScope } from '../step-scope.ts';

export class Tombstones {
  readonly #incarnations = new Map<string, number>();
  readonly #challengedAt = new Map<string, number>();
  /** The addresses at which the refused alive messages of this step place their members. */
  readonly challenges: (Address & { readonly name: string })[] = [];

  /** Called for each fact, with the member's record from before the fact. */
  fact({ kind, name }: Fact, before: Member | undefined): void {
    if (kind === 'node-joined' || kind === 'member-reaped') {
      this.#incarnations.delete(name);
      this.#challengedAt.delete(name);
    } else if (kind === 'node-forgotten' && before !== undefined && before.memberState !== 'none') {
      this.#incarnations.set(name, before.incarnation);
    }
  }

  /** Notes a refused alive message. Only a ping can tell whether it is outdated, or comes from a new process. */
  challenge({ now, options }: StepScope, name: string, address: Address): void {
    if (now - (this.#challengedAt.get(name) ?? -Infinity) < options.gossipIntervalMs) return;
    this.#challengedAt.set(name, now);
    this.challenges.push({ name, ...address });
  }

  incarnationOf({ name, incarnation }: Member): number {
    return this.#incarnations.get(name) ?? incarnation;
  }

  /**
   * Whether a member has left with this incarnation or a later one. A new process of the member hears of its tombstone,
   * and returns with a higher incarnation.
   */
  covers(member: Member, incarnation: number): boolean {
    return member.memberState === 'left' && incarnation <= this.incarnationOf(member);
  }
}
