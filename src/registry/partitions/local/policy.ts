/** Decides what this process's instance should do with a partition. Nothing here changes any state. */

import type { PartitionEvent } from '../../../machines/partition-machine.ts';
import type { Assignee } from '../placement/assignment.ts';
import type { Job } from './job-queue.ts';
import type { LocalPartition, OwnContext, Self } from './own-context.ts';
import type { Replication } from './replication.ts';
import type { PartitionView } from '../claims/partition-view.ts';
import { isCertain, isLasting } from '../claims/peers.ts';
import type { Peer } from '../claims/peers.ts';

/** The other usable holders of a partition, and those of them that a `sync` sends to. */
export interface SyncTargets {
  readonly others: readonly Peer[];
  readonly receivers: readonly Peer[];
}

/** Whether the instance is listed as a holder. */
export function isHolding({ state }: LocalPartition): boolean {
  return (
    state === 'held' || state === 'surplus' || state === 'replaced' || state === 'handing-over'
  );
}

/** Whether the instance is about to acquire the partition. */
export function isWanted({ state }: LocalPartition): boolean {
  return state === 'wanted' || state === 'acquiring';
}

export class Policy {
  readonly #view: PartitionView;
  readonly #hasSync: boolean;
  readonly #replication: Replication;
  readonly #self: Self;

  constructor({ view, calls }: OwnContext, replication: Replication, self: Self) {
    this.#view = view;
    this.#hasSync = calls.sync !== false;
    this.#replication = replication;
    this.#self = self;
  }

  isOwner(partition: number): boolean {
    const { assignees, owners } = this.#view.assignment;
    const own = assignees.get(this.#self.key);
    return own !== undefined && owners[partition]?.includes(own) === true;
  }

  /** Whether the instance should hold a partition, if it is able to. */
  wants(local: LocalPartition): boolean {
    const { partition, mustFinish, isGivenUp } = local;
    const { isDraining, isRestarting } = this.#self;
    if (this.#replication.cannotJoin) return false;
    // The owners can fetch only from a holder, so a copy that they need becomes one wherever it lies.
    const isLastCopy = !isHolding(local) && this.#replication.isCountedOn(local);
    if (isDraining) return isLastCopy && !isRestarting && this.#successors(partition).length > 0;
    if (mustFinish || isLastCopy || (isGivenUp && !this.isServed(partition))) return true;
    return this.isPlacedHere(partition);
  }

  /** Whether the instance would own a partition if it did not decline it. */
  isPlacedHere(partition: number): boolean {
    const { key } = this.#self;
    return this.#view.assignment.peersOf(partition, key).some((peer) => peer.key === key);
  }

  /** The state of the cluster, as an event of `partitionMachine`. */
  situationOf(local: LocalPartition): PartitionEvent {
    const { partition, declined, state } = local;
    // `sync` cannot run during `acquire`. So an owner that has records to send pauses even if nobody stands in for it.
    const hasUnsent = (): boolean => local.copy === 'stored' && this.isServed(partition);
    const isCoolingDown = declined?.isResting === true && (hasUnsent() || !this.isOwner(partition));
    if (this.wants(local) && !isCoolingDown) return { type: 'assigned' };
    // Others count on this copy until this instance has published that it gives the copy up.
    if (this.#view.holders.stayingOf(partition).some(({ key }) => key === this.#self.key))
      return { type: 'unassigned' };
    if (this.#self.isRestarting) return { type: 'covered', isEnough: false };
    if (!this.#isCovered(partition)) return { type: 'unassigned' };
    // The withdrawal of this copy makes the owners sync again, which must not abort its `release`.
    const isSure = state === 'releasing' || this.#syncingOwners(partition).length === 0;
    return { type: 'covered', isEnough: isSure && this.#mayRelease(local) };
  }

  jobOf(local: LocalPartition): Job | undefined {
    const { state } = local;
    if (isWanted(local)) return this.lacksSource(local) ? undefined : 'acquire';
    if (state === 'replaced' || state === 'handing-over') return 'hand-over';
    if (state === 'releasing') return 'release';
    return this.owesSync(local) ? 'sync' : undefined;
  }

  /** Whether `acquire` is due, and has to wait. */
  lacksSource(local: LocalPartition): boolean {
    return isWanted(local) && this.#replication.planOf(local) === undefined;
  }

  /** Whether `acquire` can run, or waits only for the answers of its group. */
  isArriving(local: LocalPartition): boolean {
    if (!this.lacksSource(local)) return isWanted(local);
    return this.#replication.waitOf(local.partition) === 'answers';
  }

  /** Whether other instances take a partition's requests. */
  isServed(partition: number): boolean {
    return this.#usable(partition).length > 0;
  }

  /** Whether a partition lacks a synced copy, and a running owner is able to make one. */
  isBeingRepaired(partition: number): boolean {
    const { holders, assignment } = this.#view;
    const certain = holders.peersOf(partition).filter(isCertain);
    const synced = certain.filter(({ claim }) => !claim.unsynced.has(partition));
    if (synced.length >= assignment.copies || certain.length === 0) return false;
    const owners = assignment.peersOf(partition).filter(isLasting);
    const isBehind = ({ key }: Peer): boolean => synced.every((holder) => holder.key !== key);
    return owners.some((owner) => isBehind(owner) && owner.claim.failing.size === 0);
  }

  #usable(partition: number): readonly Peer[] {
    return this.#others(partition).filter(({ isUsable }) => isUsable);
  }

  /** Whom a `sync` would address now. */
  targetsOf({ partition, state }: LocalPartition): SyncTargets {
    const usable = this.#usable(partition);
    const staying = this.#view.holders.stayingOf(partition).filter((peer) => usable.includes(peer));
    // A copy that will be given up needs no more writes, unless it is one of the `copies` that exist for now.
    const isShort = staying.length + Number(state === 'held') < this.#view.assignment.copies;
    const isReplaced = state === 'handing-over' && !this.#self.isRestarting;
    const usual = isShort && !isReplaced ? usable : staying;
    const receivers = this.#replication.receiversForVote(partition, usable) ?? usual;
    return { others: usable, receivers };
  }

  /** Whether the holders have changed since the latest `sync` began. */
  isSyncOutdated(local: LocalPartition): boolean {
    const { sync } = local;
    if (sync === undefined) return false;
    const { others, receivers } = this.targetsOf(local);
    // A copy that takes no more writes has nothing new for the same receivers.
    if (local.state === 'handing-over' || local.state === 'dormant')
      return !areSame(sync.receivers, receivers);
    return !areSame(sync.others, others) || !includesAll(sync.receivers, receivers);
  }

  /** Whether other holders may lack writes that this instance has. */
  owesSync(local: LocalPartition): boolean {
    if (!this.#hasSync || local.sync?.isDone === true) return false;
    const hasData = isHolding(local) || local.state === 'dormant';
    return hasData && this.targetsOf(local).receivers.length > 0;
  }

  /** Whether the disk must still send a partition's records, before it gives way to another cluster. */
  delaysMerge(local: LocalPartition): boolean {
    return isHolding(local) && (this.owesSync(local) || this.isSyncOutdated(local));
  }

  /** Whether a drain waits for a partition. `isFailing` says that its call keeps failing. */
  delaysDrain(local: LocalPartition, isFailing: boolean): boolean {
    const { partition, state } = local;
    const { isRestarting } = this.#self;
    // The last server has nobody to wait for.
    if (!isRestarting && this.#successors(partition).length === 0) return false;
    if (isHolding(local) || state === 'releasing') return true;
    if (this.jobOf(local) !== undefined) return !isFailing;
    if (!isRestarting && local.copy !== undefined && this.#replication.isNeeded(partition))
      return this.#replication.canMove(partition);
    if (isRestarting || !this.#isCovered(partition) || !this.#mayRelease(local)) return false;
    return this.#syncingOwners(partition).every(({ claim }) => !claim.failing.has(partition));
  }

  /** Whether the service would go on without some of a partition's data if this instance ended now. */
  wouldAbandon(local: LocalPartition): boolean {
    const { partition, copy } = local;
    // Without `sync`, the data can be rebuilt or lies elsewhere.
    if (!this.#hasSync || copy === undefined) return false;
    if (!this.#otherPeers.some(goesOn)) return false;
    if (!this.#replication.keepsMajority(partition, goesOn)) return true;
    return !this.hasRemainingHolder(partition) || (copy !== 'bad' && this.owesSync(local));
  }

  hasRemainingHolder(partition: number): boolean {
    return this.#others(partition).some(goesOn);
  }

  /** Whether a planned restart would leave a partition with too few holders. */
  forbidsRestart(local: LocalPartition): boolean {
    if (!isHolding(local)) return false;
    const lasting = this.#others(local.partition).filter(isLasting);
    const { holdersMin } = this.#replication;
    const isEnough = lasting.length >= Math.max(holdersMin, this.#view.assignment.copies - 1);
    return !isEnough || !this.#replication.keepsMajority(local.partition, isLasting);
  }

  get #otherPeers(): readonly Peer[] {
    return [...this.#view.holders.peers.values()].filter(({ key }) => key !== this.#self.key);
  }

  #others(partition: number): readonly Peer[] {
    return this.#view.holders.peersOf(partition).filter(({ key }) => key !== this.#self.key);
  }

  /** The owners to which a partition can be handed over. A stop does not wait for the end of another's planned restart. */
  #successors(partition: number): readonly Peer[] {
    const isAvailable = ({ restartMs }: Assignee): boolean =>
      restartMs === 0 || !this.#self.isDraining;
    return (this.#view.assignment.owners[partition] ?? [])
      .filter(isAvailable)
      .map(({ peer }) => peer);
  }

  #isCovered(partition: number): boolean {
    const successors = this.#successors(partition);
    const certain = this.#view.holders.stayingOf(partition).filter(isCertain);
    // An instance that stops cannot wait for more servers, so it hands over to those that exist.
    const needed = this.#self.isDraining ? 1 : this.#view.assignment.copies;
    if (this.#view.isFrozen || successors.length < needed) return false;
    if (this.#replication.isNeeded(partition)) return false;
    return successors.every(({ key }) => certain.some((peer) => peer.key === key));
  }

  #mayRelease({ partition, declined, mustFinish, sync }: LocalPartition): boolean {
    const { hasBeenPlaced, isDraining } = this.#self;
    const successors = this.#successors(partition);
    if (successors.length < this.#view.assignment.copies) return false;
    if (declined !== undefined || mustFinish || !(hasBeenPlaced || isDraining)) return false;
    if (!this.#hasSync) return true;
    return sync?.isDone === true && includesAll(sync.receivers, successors);
  }

  /** The owners for whose `sync` the other owners wait. */
  #syncingOwners(partition: number): readonly Peer[] {
    return this.#successors(partition).filter(({ claim }) => claim.unsynced.has(partition));
  }
}

function goesOn({ instance }: Peer): boolean {
  return instance.mode !== 'draining';
}

function areSame(processes: readonly string[], peers: readonly Peer[]): boolean {
  return processes.length === peers.length && includesAll(processes, peers);
}

function includesAll(processes: readonly string[], wanted: readonly Peer[]): boolean {
  return wanted.every(({ process }) => processes.includes(process));
}
