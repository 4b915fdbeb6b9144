/** This instance's part in the creation of a cluster: when it may start partitions, and for whom its first copies wait. */

import type { Clock } from '../clock.ts';
import type { Arrivals } from './arrivals.ts';
import type { Claim } from './claim.ts';
import { ClusterAge } from './cluster-age.ts';
import { areRivals, FirstCopies } from './first-copies.ts';
import { Founders } from './founders.ts';
import { listTheSame } from './listed-members.ts';
import type { PartitionView } from './partition-view.ts';
import { hasCopy } from './peers.ts';
import type { Layout } from './placement.ts';

export interface CreationOptions extends Layout {
  readonly view: PartitionView;
  readonly arrivals: Arrivals;
  readonly clock: Clock;
  /** The founders in the note, after a restart during the creation. */
  readonly founders: readonly string[] | undefined;
  /** Whether this instance knows by itself that the cluster has had data. */
  readonly isOld: boolean;
  /** Whether a partition may start empty although the cluster is not new. */
  readonly mayLose: boolean;
  readonly keepsGroups: boolean;
  /** The group of a whole copy. */
  readonly groupOf: (partition: number) => readonly string[] | undefined;
  /** Whether the note on the disk has each group as it is. */
  readonly isSaved: () => boolean;
}

export class Creation {
  readonly age: ClusterAge;
  readonly first: FirstCopies;
  readonly #options: CreationOptions;
  readonly #founders: Founders;

  constructor(options: CreationOptions) {
    const { count, copies, founders, isOld, mayLose } = options;
    const isResumed = founders !== undefined;
    this.#options = options;
    this.age = new ClusterAge({ count, foundersMin: mayLose ? 0 : copies, isOld, isResumed });
    this.first = new FirstCopies(options);
    this.#founders = new Founders(options);
  }

  /** Whether other owners may be starting the partitions that this instance copies now. */
  get makesFirstCopies(): boolean {
    return this.first.isYoung && this.#founders.all.length > 0;
  }

  get notedFounders(): readonly string[] | undefined {
    const isOver = this.#founders.isOver && this.first.unconfirmed.size === 0;
    const founders = this.#founders.all;
    return isOver || founders.length === 0 ? undefined : founders;
  }

  get claim(): Pick<Claim, 'age' | 'creation'> {
    if (!this.#options.keepsGroups) return { age: this.age.age };
    return { age: this.#publishedAge, creation: this.#founders.claimOf(this.#hasUnconfirmed) };
  }

  /** Begins a review. `key` is that of this instance. */
  update(key: string): void {
    const { view, keepsGroups } = this.#options;
    if (keepsGroups) this.first.update(this.age.age === 'old');
    if (this.age.age !== 'old') {
      const { byMember, peers } = view.holders;
      const all = [...byMember.values()];
      this.age.update(all, {
        // Until its first claim, this instance lists the same as those that have never heard of it.
        isAgreed: peers.has(key) && listTheSame(all, byMember),
        hasAllFounders:
          this.#founders.missing.length === 0 && (!keepsGroups || this.#founders.mayStartAnew),
      });
    }
    this.#founders.update(this.age.age, () => this.#isServed);
  }

  /** Whether a copy must not resume, whatever its group says. */
  holdsBack(partition: number): boolean {
    const mayBeOutdated = this.#isLone(partition) && !this.#founders.mayStartAnew;
    return mayBeOutdated || this.missingFoundersOf(partition).length > 0;
  }

  /** The founders that a partition waits for. After a restart, only all of them know what was created, and where. */
  missingFoundersOf(partition: number): readonly string[] {
    const { view, groupOf } = this.#options;
    const isUncreated = this.age.age === 'resumed' && groupOf(partition) === undefined;
    if (isUncreated) return this.#founders.missing;
    const rivals = this.first.rivalsOf(partition);
    if (!this.#isLone(partition)) return rivals;
    const mayHaveCopy = (member: string): boolean => {
      const leaver = view.leaverOf(member);
      return leaver === undefined || hasCopy(leaver, partition);
    };
    return [...this.#founders.missing.filter(mayHaveCopy), ...rivals];
  }

  /** Whether each partition has a holder. One that lists others than this instance may be about to withdraw. */
  get #isServed(): boolean {
    const { count, view } = this.#options;
    const { byMember } = view.holders;
    const hasHolder = (partition: number): boolean => view.holders.copiesOf(partition).length > 0;
    return listTheSame([...byMember.values()], byMember) && Array(count).keys().every(hasHolder);
  }

  /** After a crash, a copy is as its note says. */
  get #hasUnconfirmed(): boolean {
    return this.first.unconfirmed.size > 0 || !this.#options.isSaved();
  }

  #isLone(partition: number): boolean {
    return this.first.unconfirmed.has(partition) && this.first.isSmall(partition);
  }

  /** A founder that may be cut off lets nobody join the creation, because a newcomer would not wait for the other side. */
  get #publishedAge(): Claim['age'] {
    const { view, copies } = this.#options;
    const { age } = this.age;
    if (age === 'old') return age;
    if (age !== 'unknown')
      return areRivals(this.#founders.missing.length, copies) ? 'resumed' : age;
    const isWaiting = view.holders.byMember.values().some(({ claim }) => claim.age === 'resumed');
    return isWaiting ? 'waiting' : age;
  }
}
