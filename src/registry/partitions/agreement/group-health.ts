/**
 * Compares the group of one partition with the registry's view, and says when its copies should serve. That view can be
 * wrong. A mistake here makes requests fail or data move, but cannot hide a confirmed record.
 */

import {
  compareEpochs,
  diskOf,
  epochs,
  hasDisk,
  isWitness,
  majorityOf,
  mayStart,
  nodeOf,
  replicasOf,
  rowsOf,
  sendersMinOf,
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
  /** The replicas that are not known to be lost. */
  readonly #intact: Group;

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
    this.#intact = this.replicas.filter((member) => !this.isLost(member));
  }

  /** Whether enough of the group is listed to take requests, to choose another group, or to restore its copies. */
  get isAlive(): boolean {
    const { row } = this;
    if (this.listed(row.group).length < majorityOf(row.group)) return false;
    return this.listed(this.#intact).length >= Math.min(sendersMinOf(row), this.#intact.length);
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
    const able = this.listed(this.#intact).filter((peer) => !this.isFailing(peer));
    const mustMove = row.epoch === epochs.inherited || this.holding.length < this.replicas.length;
    return able.length < sendersMinOf(row) && mustMove;
  }

  /** Whether a copy that cannot be acquired yet needs no help: its group has yet to answer, or serves and can move. */
  get isUnderWay(): boolean {
    const holders = this.holders.filter(({ member }) => this.peerOf(member));
    if (holders.length === 0) return this.isAlive && !this.isConfirmed;
    return holders.every(({ claim }) => !claim.blocked.has(this.partition));
  }

  /** The intact replicas that hold the partition. One that is critical or in maintenance takes no requests, but votes. */
  get holding(): readonly Peer[] {
    return this.holders.filter(({ member }) => hasDisk(this.#intact, member));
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

  isLost(member: Member): boolean {
    if (hasDisk(this.row.missed, member)) return true;
    const said = this.received.get(diskOf(member));
    if (said?.copy !== 'lost' || compareEpochs(said, this.row) !== 0) return false;
    // A disk that is away, or holds the partition again, may have restored its copy since it said so.
    const peer = this.peerOf(member);
    return peer !== undefined && !this.holders.includes(peer);
  }

  /** Whether a member of the next group is worth waiting for. */
  isExpected(member: Member): boolean {
    const peer = this.peerOf(member);
    if (peer === undefined || isWitness(member)) return peer !== undefined;
    if (!peer.isUsable || this.isLost(member)) return false;
    return this.holders.includes(peer) || this.ownersWith(peer).includes(peer);
  }

  isViable(next: Group): boolean {
    return next.filter((member) => this.isExpected(member)).length >= majorityOf(next);
  }

  /** The owners, if `willing` takes back a partition for which it has given way. One that follows no groups never joins. */
  ownersWith(willing?: Peer): readonly Peer[] {
    const owners = this.view.assignment.peersOf(this.partition, willing?.key);
    return owners.filter(({ claim }) => claim.disk !== undefined);
  }

  /** `undefined` if the `acquire` of this disk has to wait. `hasFile` is also true for a copy that does not count. */
  planFor(self: Member, hasFile: boolean): Plan | undefined {
    const { row } = this;
    if (!this.isConfirmed || !this.isAlive) return undefined;
    const holding = this.holding.filter(({ member }) => member !== self);
    if (row.copy === 'lost') return this.#restoringFrom(holding, hasFile);
    const usable = holding.filter(({ isUsable }) => isUsable);
    const fetching = { origin: 'holders', sources: usable.length > 0 ? usable : holding } as const;
    if (row.copy === 'whole' || mayStart(self, row)) {
      if (holding.length > 0) return fetching;
      if (row.copy === 'whole' || row.epoch === epochs.inherited)
        return { origin: 'stored', sources: [] };
      if (this.answers.some(({ copy }) => copy === 'whole')) return undefined;
      return { origin: row.era === 0 ? 'new' : 'lost', sources: [] };
    }
    // A holder with the name of a replica fails all requests. So that replica leaves first, unless it is the only one.
    const isNameTaken = this.replicas.some((member) => nodeOf(member) === nodeOf(self));
    if (row.epoch < epochs.first || (isNameTaken && this.replicas.length > 1)) return undefined;
    return holding.length < sendersMinOf(row) ? undefined : fetching;
  }

  /**
   * A lost copy usually leaves the group, and joins like a new one. If too few are intact to vote for that, the lost ones
   * are restored in place, from all that is left. A record that only the lost files had is gone in any case.
   */
  #restoringFrom(holding: readonly Peer[], hasFile: boolean): Plan | undefined {
    const intact = this.#intact;
    if (intact.length >= sendersMinOf(this.row) || holding.length < intact.length) return undefined;
    if (holding.length > 0) return { origin: 'holders', sources: holding };
    // Only the program can tell whether a fault of all disks has passed.
    return hasFile ? { origin: 'stored', sources: [] } : undefined;
  }
}
