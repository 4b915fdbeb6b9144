/** An index of the members that have DNS records. The key is the member's name in lower case. */

import type { Member } from '../../model/members/member.ts';

export class MemberNames {
  /** Of members whose names differ only in letter case, the last one owns the DNS name. */
  readonly #byName = new Map<string, readonly Member[]>();
  /** The number of names below each parent domain: `example.com` and `com` for a member `db.example.com`. */
  readonly #parents = new Map<string, number>();
  #moves = 0;

  constructor(members: Iterable<Member>) {
    for (const member of members) this.set(member.name, member);
  }

  /** How often a name has changed from one address to another. The instances of a member need not show such a change. */
  get moves(): number {
    return this.#moves;
  }

  /** Called when a member has changed. `member` is `undefined` if it is no longer listed. */
  set(name: string, member: Member | undefined): void {
    const key = name.toLowerCase();
    const before = this.#byName.get(key) ?? [];
    const at = before.findIndex((one) => one.name === name);
    const present = member !== undefined && hasRecords(member) ? [member] : [];
    const after = before.toSpliced(at === -1 ? before.length : at, 1, ...present);
    const [from, to] = [before.at(-1), after.at(-1)];
    if (from !== undefined && to !== undefined && from.ip !== to.ip) this.#moves += 1;
    if (to === undefined) this.#byName.delete(key);
    else this.#byName.set(key, after);
    for (const { index } of key.matchAll(/\./g)) {
      const parent = key.slice(index + 1);
      const count = (this.#parents.get(parent) ?? 0) + after.length - before.length;
      if (count === 0) this.#parents.delete(parent);
      else this.#parents.set(parent, count);
    }
  }

  get(name: string): Member | undefined {
    return this.#byName.get(name.toLowerCase())?.at(-1);
  }

  find(test: (member: Member) => boolean): Member | undefined {
    for (const members of this.#byName.values()) {
      const found = members.find(test);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** Whether `name` is a parent domain of some member's name. */
  isParent(name: string): boolean {
    return this.#parents.has(name);
  }
}

function hasRecords({ status }: Member): boolean {
  return status !== 'failed' && status !== 'left';
}
