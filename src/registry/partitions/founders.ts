/**
 * A lone first copy cannot tell whether the others have created its partition without it, and have passed it on to servers
 * that it has never met. So until each partition has a confirmed copy, every instance remembers all that it has met: its
 * _founders_. A partition starts anew only while none of them misses one.
 */

import type { Arrivals } from './arrivals.ts';
import type { Claim } from './claim.ts';
import { ageOf } from './cluster-age.ts';
import { listTheSame } from './listed-members.ts';
import type { PartitionView } from './partition-view.ts';
import { dataOf } from './peers.ts';
import type { Peer } from './peers.ts';

export interface FoundersOptions {
  readonly view: PartitionView;
  readonly arrivals: Arrivals;
  /** The founders in the note, after a restart during the creation. */
  readonly founders: readonly string[] | undefined;
  /** Whether this instance knows by itself that the cluster has had data. */
  readonly isOld: boolean;
}

export class Founders {
  readonly #view: PartitionView;
  readonly #arrivals: Arrivals;
  readonly #members: Set<string>;
  #isOver: boolean;

  constructor({ view, arrivals, founders, isOld }: FoundersOptions) {
    this.#view = view;
    this.#arrivals = arrivals;
    this.#members = new Set(founders);
    this.#isOver = isOld && founders === undefined;
  }

  /** Empty unless this instance has taken part in the creation. */
  get all(): readonly string[] {
    return [...this.#members].sort();
  }

  /** Whether the creation is over. */
  get isOver(): boolean {
    return this.#isOver;
  }

  get missing(): readonly string[] {
    const { byMember } = this.#view.holders;
    return [...this.#members].filter((member) => !byMember.has(member));
  }

  /** Whether no other instance knows of a disk that this one does not list. */
  get mayStartAnew(): boolean {
    const { byMember } = this.#view.holders;
    const peers = [...byMember.values()];
    const objects = (peer: Peer): boolean =>
      isPastCreation(peer) ||
      peer.claim.creation?.missesFounders === true ||
      // Its record may be from before the cut.
      this.#arrivals.isReturning(peer.member);
    return !peers.some(objects) && listTheSame(peers, byMember);
  }

  /** `isServed` says that each partition has a holder. */
  update(age: Claim['age'], isServed: () => boolean): void {
    if (this.#isOver || (age !== 'new' && age !== 'old')) return;
    const peers = [...this.#view.holders.byMember.values()];
    const hasEnded = peers.some(isPastCreation);
    // An unconfirmed copy keeps the founders in the note. They must include the instance that says the creation is over.
    if (!hasEnded || this.#members.size > 0)
      for (const { member } of peers) this.#members.add(member);
    const isPending = ({ claim }: Peer): boolean => claim.creation?.hasUnconfirmed === true;
    this.#isOver = hasEnded || (!peers.some(isPending) && isServed());
  }

  claimOf(hasUnconfirmed: boolean): Claim['creation'] {
    if (this.#isOver || this.#members.size === 0) return undefined;
    const mayHaveData = (member: string): boolean => {
      const leaver = this.#view.leaverOf(member);
      return leaver === undefined || dataOf(leaver.claim).length > 0;
    };
    return { hasUnconfirmed, missesFounders: this.missing.some(mayHaveData) };
  }
}

function isPastCreation({ claim }: Peer): boolean {
  return ageOf(claim) === 'old' && claim.creation === undefined;
}
