/** An index of the members that have DNS records. The key is the member's name in lower case. */

import type { Member } from '../../model/member.ts';

export class MemberNames {
  /** The member list that this index was built from. */
  readonly members: readonly Member[];
  readonly #byName = new Map<string, Member>();
  /** The parent domains of all member names: `example.com` and `com` for a member `db.example.com`. */
  readonly #parents = new Set<string>();

  constructor(members: readonly Member[]) {
    this.members = members;
    for (const member of members.filter(isWell)) {
      const name = member.name.toLowerCase();
      this.#byName.set(name, member);
      for (const { index } of name.matchAll(/\./g)) this.#parents.add(name.slice(index + 1));
    }
  }

  get(name: string): Member | undefined {
    return this.#byName.get(name.toLowerCase());
  }

  /** Whether `name` is a parent domain of some member's name. */
  isParent(name: string): boolean {
    return this.#parents.has(name);
  }
}

export function isWell({ status }: Member): boolean {
  return status !== 'failed' && status !== 'left';
}
