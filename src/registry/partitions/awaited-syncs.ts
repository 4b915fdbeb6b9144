/**
 * A copy that is new or has restarted may lack writes that were confirmed before its group grew. Two such copies and a
 * holder that has missed a write can be most of the group. So each remembers the _senders_ whose `sync` it awaits.
 */

import type { Clock } from '../clock.ts';
import { refreshMs } from './arrivals.ts';
import type { PartitionView } from './partition-view.ts';
import type { Peer } from './peers.ts';

/** So few holders that one of them can confirm a write with disks that the new copy has never seen. */
interface FewSenders {
  readonly count: number;
  /** By this time, they have published that they owe a `sync`. */
  readonly announcedAt: number;
}

export class AwaitedSyncs {
  readonly #view: PartitionView;
  readonly #clock: Clock;
  readonly #senders = new Map<number, Set<string>>();
  readonly #fewSenders = new Map<number, FewSenders>();

  constructor(view: PartitionView, clock: Clock) {
    this.#view = view;
    this.#clock = clock;
  }

  has(partition: number): boolean {
    return this.#senders.has(partition);
  }

  /** Whether a copy may still await one of a few senders, and has other new copies beside it that could outvote that one. */
  needsEachSender(partition: number, holderCount: number): boolean {
    const few = this.#fewSenders.get(partition);
    if (few === undefined || holderCount <= few.count + 1) return false;
    return this.has(partition) || this.#clock.now() < few.announcedAt;
  }

  /** `group` includes this disk. */
  begin(partition: number, group: readonly string[]): void {
    this.#senders.set(partition, new Set(group));
    const count = group.length - 1;
    const announcedAt = this.#clock.now() + refreshMs;
    const areFew = count > 0 && count <= Math.ceil(this.#view.assignment.copies / 2);
    if (areFew) this.#fewSenders.set(partition, { count, announcedAt });
    else this.#fewSenders.delete(partition);
  }

  /** Forgets the senders that have finished. */
  review(partition: number): void {
    const senders = this.#senders.get(partition);
    if (senders === undefined) return;
    for (const member of senders) if (this.#hasFinished(member, partition)) senders.delete(member);
  }

  end(partition: number): void {
    this.#senders.delete(partition);
  }

  /** How many of these members may still have writes to send. */
  countOf(partition: number, members: readonly string[]): number {
    const senders = this.#senders.get(partition);
    return members.filter((one) => senders?.has(one) && !this.#hasFinished(one, partition)).length;
  }

  /** A copy syncs only after its `acquire`. A long claim does not say what it wants, but an owner wants its partitions. */
  hasSentAll(member: string, partition: number): boolean {
    const { byMember } = this.#view.holders;
    const claim = (this.#holderOf(member, partition) ?? byMember.get(member))?.claim;
    if (claim === undefined || claim.unsynced.has(partition)) return false;
    if (!claim.stored.has(partition)) return true;
    const owners = this.#view.assignment.owners[partition] ?? [];
    return !claim.wanted.has(partition) && owners.every(({ peer }) => peer.member !== member);
  }

  /** A holder can take further writes, so only a former one has finished. */
  #hasFinished(member: string, partition: number): boolean {
    return this.#holderOf(member, partition) === undefined && this.hasSentAll(member, partition);
  }

  #holderOf(member: string, partition: number): Peer | undefined {
    return this.#view.holders.copiesOf(partition).find(({ peer }) => peer.member === member)?.peer;
  }
}
