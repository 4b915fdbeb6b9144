/**
 * Compares the group of one partition with the registry's view, and says when its copies should serve. That view can be
 * wrong. The sources of `acquire` pass through `sourcesFor`, so a wrong view only makes requests fail or data move.
 */

import {
  diskOf,
  epochs,
  hasDisk,
  isWitness,
  majorityOf,
  replicasOf,
  rowsOf,
  sendersMinOf,
  sourcesFor,
  sourcesOf,
} from './agreement.ts';
import type { Group, ReceivedRows, Member, Row } from './agreement.ts';
import type { PartitionOrigin } from '../api.ts';
import type { PartitionView } from '../claims/partition-view.ts';
import type { Peer } from '../claims/peers.ts';

/** The listed instances of this disk's cluster, by their disks. */
export type Disks = ReadonlyMap<string, Peer>;

/** Where an `acquire` gets its data. */
export interface Plan {
  readonly origin: PartitionOrigin;
  readonly sources: readonly Peer[];
}

/** For what an `acquire` waits: the `answers` of a group that serves, other steps of its `group`, or `data` that is away. */
export type Wait = 'answers' | 'group' | 'data';

/** One partition, as this disk sees it at one moment. */
export class GroupHealth {
  readonly view: PartitionView;
  readonly disks: Disks;
  readonly partition: number;
  readonly row: Row;
  readonly received: ReceivedRows;
  readonly replicas: Group;
  /** All that hold the partition, best first. That includes new copies, which are not in the group yet. */
  readonly holders: readonly Peer[];
  /** The replicas that are not known to be missed or lost. */
  readonly intact: Group;
  /** The replicas that have published a lost copy. */
  readonly #lost: Group;

  constructor(
    view: PartitionView,
    disks: Disks,
    partition: number,
    row: Row,
    received: ReceivedRows,
  ) {
    this.view = view;
    this.disks = disks;
    this.partition = partition;
    this.row = row;
    this.received = received;
    this.replicas = replicasOf(row.group);
    this.holders = view.holders.peersOf(partition);
    // Few partitions have a lost copy, and this is quicker than to look each member up.
    const hasLost = received.values().some(({ copy }) => copy === 'lost');
    this.#lost = hasLost ? this.replicas.filter((member) => this.#isLost(member)) : [];
    this.intact = sourcesOf(row, this.#lost);
  }

  /** Whether enough of the group is listed to take requests, to choose another group, or to restore its copies. */
  get isAlive(): boolean {
    const { row } = this;
    if (this.listed(row.group).length < majorityOf(row.group)) return false;
    return this.listed(this.intact).length >= Math.min(sendersMinOf(row), this.intact.length);
  }

  /** The rows that the group has published for this epoch. */
  get answers(): readonly Row[] {
    return rowsOf(this.row.group, this.row, this.received);
  }

  /** Whether most of the group has said that it knows no later epoch. */
  get isConfirmed(): boolean {
    return this.answers.length >= majorityOf(this.row.group);
  }

  /** Whether the group can get no further unless a disk returns or recovers. */
  get isBlocked(): boolean {
    const { row } = this;
    if (!this.isAlive || (row.voted && !this.isViable(row.voted.next))) return true;
    const able = this.listed(this.intact).filter((peer) => !this.isFailing(peer));
    const mustMove = row.epoch === epochs.inherited || this.holding.length < this.replicas.length;
    return able.length < sendersMinOf(row) && mustMove;
  }

  /** The intact replicas that hold the partition. One that is critical or in maintenance takes no requests, but votes. */
  get holding(): readonly Peer[] {
    return this.holders.filter(({ member }) => hasDisk(this.intact, member));
  }

  get serving(): readonly Peer[] {
    return this.holding.filter(({ isUsable }) => isUsable);
  }

  peerOf(member: Member): Peer | undefined {
    return this.disks.get(diskOf(member));
  }

  listed(members: Group): readonly Peer[] {
    return members.map((member) => this.peerOf(member)).filter((peer) => peer !== undefined);
  }

  isFailing({ claim }: Peer): boolean {
    return claim.failing.has(this.partition);
  }

  /** Whether a member of the next group is worth waiting for. */
  isExpected(member: Member): boolean {
    const peer = this.peerOf(member);
    if (peer === undefined || isWitness(member)) return peer !== undefined;
    if (!peer.isUsable || hasDisk(this.row.missed, member) || this.#isLost(member)) return false;
    return this.holders.includes(peer) || this.ownersWith(peer).includes(peer);
  }

  isViable(next: Group): boolean {
    return next.filter((member) => this.isExpected(member)).length >= majorityOf(next);
  }

  /** The owners, if `willing` takes back a partition for which it has given way. */
  ownersWith(willing?: Peer): readonly Peer[] {
    return this.view.assignment.peersOf(this.partition, willing?.key);
  }

  /** Why this disk has no plan. The holders of another cluster say nothing about that. */
  waitFor(self: Member): Wait {
    const holders = this.holders.filter(({ member }) => member !== self && this.peerOf(member));
    const isBlocked = holders.some(({ claim }) => claim.blocked.has(this.partition));
    const willAnswer = this.isAlive && !this.isConfirmed;
    if (!willAnswer && (holders.length === 0 || isBlocked)) return 'data';
    return !this.isConfirmed && holders.some(({ isUsable }) => isUsable) ? 'answers' : 'group';
  }

  /** `undefined` if the `acquire` of this disk has to wait. `hasFile` is also true for a copy that does not count. */
  planFor(self: Member, hasFile: boolean): Plan | undefined {
    const { row } = this;
    if (!this.isConfirmed || !this.isAlive) return undefined;
    const holders = this.holders.map(({ member }) => member);
    const members = sourcesFor(self, row, holders, this.#lost);
    if (members === undefined) return undefined;
    const sources = this.holders.filter(({ member }) => members.includes(member));
    if (sources.length > 0) {
      const usable = sources.filter(({ isUsable }) => isUsable);
      const needsAll = row.copy === 'lost' || usable.length === 0;
      return { origin: 'holders', sources: needsAll ? sources : usable };
    }
    // Only the program can tell whether a fault of all disks has passed.
    if (row.copy === 'lost') return hasFile ? { origin: 'stored', sources } : undefined;
    if (row.copy === 'whole' || row.epoch === epochs.inherited)
      return { origin: 'stored', sources };
    if (this.answers.some(({ copy }) => copy === 'whole')) return undefined;
    return { origin: row.era === 0 ? 'new' : 'lost', sources };
  }

  #isLost(member: Member): boolean {
    if (rowsOf([member], this.row, this.received)[0]?.copy !== 'lost') return false;
    // A disk that is away, or holds the partition again, may have restored its copy since it said so.
    const peer = this.peerOf(member);
    return peer !== undefined && !this.holders.includes(peer);
  }
}
