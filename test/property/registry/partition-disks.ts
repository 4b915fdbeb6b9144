/** Says which disks are those of a partition. It reads the fleet's files and holders, and none of the groups. */

import { isInMaintenance } from './disk-fleet.ts';
import type { Disk, DiskFleet } from './disk-fleet.ts';

/** The news of a change takes up to this time. */
const newsMs = 1_000;

export class PartitionDisks {
  /** Whether all owners have ever held the partition and synced, and all have learnt that. */
  isCreated = false;
  readonly #fleet: DiskFleet;
  readonly #partition: number;
  readonly #copies: number;
  /** The disks from when the holders had last synced, and all had learnt that. */
  #before = new Set<Disk>();
  /** Those, and the disks that have held the partition since. */
  #all = new Set<Disk>();
  /** Without those that have been replaced, or have handed over. */
  #after = new Set<Disk>();
  /** All disks, as of when each last held the partition. One that fails during a move, or gets no `sync` in maintenance, does not learn of its end. */
  readonly #knownTo = new Map<Disk, Set<Disk>>();
  /** The disks that have wanted the partition during its creation. */
  readonly #firstOwners = new Set<Disk>();
  /** For each disk that has held the partition in that time, the holders that it has reached. */
  readonly #metBy = new Map<Disk, Set<Disk>>();
  /** The disks whose servers have restarted in that time, or have ceased to hold the partition. */
  readonly #interrupted = new Set<Disk>();
  #unsettledAt = 0;

  constructor(fleet: DiskFleet, partition: number, copies: number) {
    this.#fleet = fleet;
    this.#partition = partition;
    this.#copies = copies;
  }

  /** A partition that moves needs most of its old disks, most of its new ones, and most of both together. */
  areMost(isReached: (disk: Disk) => boolean): boolean {
    const isThere = (disk: Disk): boolean => isReached(disk) && disk.files.has(this.#partition);
    const missing = (disks: Set<Disk>): number => [...disks].filter((one) => !isThere(one)).length;
    if (!this.isCreated && !this.#areMostAtFirst(isReached)) return false;
    if (this.#all.size === 0) return true;
    const known = [...this.#after].filter(isThere).map((disk) => this.#knownTo.get(disk)!);
    const sets = [this.#before, this.#after, this.#all, ...known];
    // If several copies move at once, a minority of all disks can have confirmed a write by itself.
    const haveEachWrite = missing(this.#all) <= this.#copies / 2;
    return haveEachWrite && sets.every((disks) => missing(disks) < disks.size / 2);
  }

  /**
   * Until the partition is created, any of its owners may have a copy that the others do not know, and the two sides of a
   * cut may have different disks. A server that has restarted, or has had no majority, no longer knows who the owners are.
   */
  #areMostAtFirst(isReached: (disk: Disk) => boolean): boolean {
    const absent = (disks: Iterable<Disk>): number =>
      [...disks].filter((one) => !isReached(one)).length;
    const reached = [...this.#firstOwners].filter(isReached);
    if (!this.#hasBegun || absent(this.#firstOwners) >= this.#copies / 2) return false;
    const isAlone = (disk: Disk): boolean => (this.#metBy.get(disk)?.size ?? 0) <= this.#copies / 2;
    if (
      reached.some((disk) => this.#interrupted.has(disk) && isAlone(disk)) &&
      absent(this.#fleet.disks) > 0
    )
      return false;
    return reached
      .flatMap((disk) => this.#metBy.get(disk) ?? [])
      .every((met) => absent(met) < met.size / 2);
  }

  get #hasBegun(): boolean {
    return this.#fleet.disks.some(({ files }) => files.has(this.#partition));
  }

  #followCreation(holders: readonly Disk[]): void {
    const { disks, network } = this.#fleet;
    for (const disk of disks) {
      const state = disk.server?.partitions.stateOf(this.#partition);
      const mayBeOwner = state === undefined ? !this.#hasBegun : state !== 'absent';
      if (mayBeOwner) this.#firstOwners.add(disk);
      const hasStopped = this.#metBy.has(disk) && !holders.includes(disk);
      if (hasStopped || disk.starts > 1) this.#interrupted.add(disk);
    }
    for (const disk of holders) {
      const met = holders.filter(({ name }) => network.hears(disk.name, name));
      this.#metBy.set(disk, new Set([...(this.#metBy.get(disk) ?? []), ...met]));
    }
  }

  update(): void {
    const { time, changedAt, network, running } = this.#fleet;
    const partition = this.#partition;
    const holders = this.#fleet.holdersOf(partition);
    if (!this.isCreated) this.#followCreation(holders);
    const reachesHolders = ({ name }: Disk): boolean =>
      holders.length > 0 && holders.every((one) => network.reach(name, one.name) !== undefined);
    const hasSent = (disk: Disk): boolean =>
      reachesHolders(disk) &&
      disk.server?.claim?.unsynced.has(partition) === false &&
      disk.server.partitions.stateOf(partition) !== 'handing-over';
    const isLeaving = ({ server }: Disk): boolean =>
      server?.instance.mode === 'draining' && server.claim?.restartMs === 0;
    const hasHandedOver = (disk: Disk): boolean =>
      disk.server?.partitions.stateOf(partition) === 'dormant' &&
      hasSent(disk) &&
      (isLeaving(disk) || holders.length >= this.#copies);
    for (const disk of holders) for (const disks of [this.#all, this.#after]) disks.add(disk);
    for (const disk of holders) {
      const kept = isInMaintenance(disk.server) ? (this.#knownTo.get(disk) ?? []) : [];
      this.#knownTo.set(disk, new Set([...kept, ...this.#all]));
    }
    // A leaver was one of the `copies` that have replaced a missing disk.
    const leavers = [...this.#after].filter((disk) => isLeaving(disk) && hasHandedOver(disk));
    if (leavers.length > 0 && holders.length + leavers.length >= this.#copies)
      this.#after = new Set(holders);
    for (const disk of this.#after) {
      if (!disk.files.has(partition) || hasHandedOver(disk)) this.#after.delete(disk);
    }
    const isHandingOver = running.some(
      (disk) => disk.server.partitions.stateOf(partition) === 'handing-over',
    );
    // A holder in maintenance gets no `sync`.
    const skipped = holders.filter(({ server }) => isInMaintenance(server));
    const isSynced =
      skipped.length <= holders.length / 2 &&
      holders.length > 0 &&
      holders.every(hasSent) &&
      !isHandingOver;
    if (!isSynced) this.#unsettledAt = time.now();
    else if (holders.length >= this.#copies) this.#after = new Set(holders);
    if (time.now() - Math.max(changedAt, this.#unsettledAt) <= newsMs) return;
    this.isCreated ||=
      holders.length >= this.#copies &&
      running.every(({ server }) => !server.claim?.wanted.has(partition));
    this.#before = new Set(this.#after);
    this.#all = new Set(this.#after);
  }
}
