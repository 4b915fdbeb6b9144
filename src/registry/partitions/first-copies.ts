/**
 * In a new cluster, several owners may start a partition before they hear of each other. The group of each is then only a
 * part of the holders, and a majority of it proves nothing. So a copy is _unconfirmed_ until the others have joined it.
 */

import { noticeMs } from './arrivals.ts';
import { listTheSame } from './listed-members.ts';
import type { PartitionView } from './partition-view.ts';
import type { Peer } from './peers.ts';
import type { Layout } from './placement.ts';

export interface FirstCopiesOptions extends Layout {
  readonly view: PartitionView;
  readonly clock: { now(): number };
  /** Set after a restart during the creation. Any of them may have been an owner. */
  readonly founders: readonly string[] | undefined;
  /** The group of a whole copy. */
  readonly groupOf: (partition: number) => readonly string[] | undefined;
}

export class FirstCopies {
  readonly #options: FirstCopiesOptions;
  readonly #unconfirmed = new Set<number>();
  /** The members that have been owners of each partition. */
  #owners: (readonly string[])[] = [];
  #listed: ReadonlyMap<string, Peer> = new Map();
  #youngUntil = -Infinity;

  constructor(options: FirstCopiesOptions) {
    this.#options = options;
  }

  /** Whether the owners may not yet have heard of each other's copies. */
  get isYoung(): boolean {
    return this.#options.clock.now() < this.#youngUntil;
  }

  /** The copies from the creation that other founders may have gone on without. */
  get unconfirmed(): ReadonlySet<number> {
    return this.#unconfirmed;
  }

  /** The least quorum of a holder. */
  quorumOf(partition: number): number {
    const { copies, groupOf } = this.#options;
    const least = this.isYoung ? majorityOf(copies) : 0;
    if (!this.#unconfirmed.has(partition)) return least;
    const all = new Set([...(groupOf(partition) ?? []), ...this.#startersOf(partition)]);
    return Math.max(least, majorityOf(all.size));
  }

  /** The owners that are not listed, if they are so many that they may be serving the partition behind a cut. */
  rivalsOf(partition: number): readonly string[] {
    return this.#unconfirmed.has(partition) ? this.#lostStartersOf(partition) : [];
  }

  /** Whether a copy's group has no more than half of `copies`. */
  isSmall(partition: number): boolean {
    const { copies, groupOf } = this.#options;
    return (groupOf(partition)?.length ?? copies) < majorityOf(copies);
  }

  /** Notes a copy that was made while the cluster was young. */
  add(partition: number): void {
    if (this.#isUnsure(partition)) this.#unconfirmed.add(partition);
  }

  /** Notes a copy from before a restart during the creation. The next `update` knows whether it is still unsure. */
  restore(partition: number): void {
    const { copies, groupOf } = this.#options;
    if ((groupOf(partition)?.length ?? copies) < copies) this.#unconfirmed.add(partition);
  }

  /** Lets a copy go on without the other founders. */
  confirm(partition: number): void {
    this.#unconfirmed.delete(partition);
  }

  /** Begins a review. */
  update(isClusterOld: boolean): void {
    if (!isClusterOld) this.#youngUntil = this.#options.clock.now() + noticeMs;
    if (this.isYoung || this.#unconfirmed.size > 0) this.#followOwners();
    for (const partition of this.#unconfirmed) this.review(partition);
  }

  review(partition: number): void {
    if (this.#unconfirmed.has(partition) && !this.#isUnsure(partition)) this.confirm(partition);
  }

  #followOwners(): void {
    const { view, count, founders = [] } = this.#options;
    this.#listed = view.holders.byMember;
    this.#owners = Array.from({ length: count }, (_, partition) => {
      const earlier = this.#owners[partition] ?? founders;
      const added = this.#ownersOf(partition).filter((member) => !earlier.includes(member));
      return added.length === 0 ? earlier : [...earlier, ...added];
    });
  }

  #ownersOf(partition: number): readonly string[] {
    const owners = this.#options.view.assignment.owners[partition] ?? [];
    return owners.map(({ peer }) => peer.member);
  }

  /** The owners, and the former ones that are not known to have given the partition up. */
  #startersOf(partition: number): readonly string[] {
    const { view } = this.#options;
    const owners = this.#ownersOf(partition);
    return (this.#owners[partition] ?? []).filter((member) => {
      const peer = this.#listed.get(member);
      // Behind a cut, an owner that was displaced here can be an owner again.
      if (peer === undefined) return view.leaverOf(member) === undefined;
      return owners.includes(member) || peer.claim.wanted.has(partition);
    });
  }

  #lostStartersOf(partition: number): readonly string[] {
    const { copies } = this.#options;
    const lost = this.#startersOf(partition).filter((member) => !this.#listed.has(member));
    return areRivals(lost.length, copies) ? lost : [];
  }

  /** Whether as many disks as `copies` have synced with each other. Any other owner has then lost most of the first ones. */
  #isComplete(partition: number, group: readonly string[]): boolean {
    const { view, copies } = this.#options;
    const hasSynced = ({ isUsable, claim }: Peer): boolean =>
      isUsable && !claim.unsynced.has(partition);
    const synced = view.holders.copiesOf(partition).filter(({ peer }) => hasSynced(peer));
    const isSynced = (member: string): boolean => synced.some(({ peer }) => peer.member === member);
    return group.length >= copies && group.every(isSynced);
  }

  #isUnsure(partition: number): boolean {
    const group = this.#options.groupOf(partition);
    if (group === undefined || this.#isComplete(partition, group)) return false;
    const isOutside = (member: string): boolean =>
      this.#listed.has(member) && !group.includes(member);
    const starters = this.#startersOf(partition);
    const listed = starters.flatMap((member) => this.#listed.get(member) ?? []);
    // One that has not noticed the loss of another may be behind the same cut.
    const mayLoseMore = listed.length < starters.length && !listTheSame(listed, this.#listed);
    return (
      majorityOf(group.length) < majorityOf(this.#options.copies) ||
      starters.some(isOutside) ||
      mayLoseMore ||
      this.#lostStartersOf(partition).length > 0
    );
  }
}

/** Whether so many lost founders may go on behind a cut. With one or two copies, a single crash would then stall the creation. */
export function areRivals(lostCount: number, copies: number): boolean {
  return copies > 2 && lostCount >= copies / 2;
}

function majorityOf(size: number): number {
  return Math.floor(size / 2) + 1;
}
