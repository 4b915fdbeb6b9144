/** Decides what this process's instance should do with a partition. Nothing here changes any state. */

import type { PartitionEvent, PartitionState } from '../../machines/partition-machine.ts';
import type { PartitionOrigin } from './api.ts';
import type { ClusterAge } from './cluster-age.ts';
import { isSameProcess } from './holder-table.ts';
import type { Copy } from './holder-table.ts';
import type { PartitionView } from './partition-view.ts';
import { isCertain } from './peers.ts';
import type { Peer } from './peers.ts';
import type { Seat } from './seats.ts';

/** This process's instance. */
export interface Self {
  readonly key: string;
  readonly isDraining: boolean;
  /** Whether the drain is for a planned restart, which keeps the data. */
  readonly isRestarting: boolean;
  /** Whether the instance has ever counted for placement. Until then, it cannot know which partitions it owns. */
  readonly hasJoined: boolean;
}

/** The other usable holders when a call began, and those of them that the call sends to. */
export interface Exchange {
  readonly others: readonly Peer[];
  readonly receivers: readonly Peer[];
}

/** What the instance knows of one of its partitions. */
export interface Life {
  readonly partition: number;
  state: PartitionState;
  /** Whether the instance has a copy: from `stored`, or from an `acquire` that has finished. */
  hasCopy: boolean;
  /** Whether the copy comes from `stored`, and has not been synced yet. */
  isFromDisk: boolean;
  /**
   * Whether an `acquire` began without any holder, in a program that does not give `stored`. The call may be loading
   * the only copy, which `sync` may be unable to send until then.
   */
  mustFinish: boolean;
  /** Whether an operator has let the partition start empty on this instance. */
  isGivenUp: boolean;
  /** Set from when `acquire` has failed too often until it succeeds. While `resting`, a substitute spares the retries. */
  declined: 'resting' | 'due' | undefined;
  /** The latest `sync` that has succeeded. */
  synced: Exchange | undefined;
}

export interface DutiesOptions {
  readonly view: PartitionView;
  readonly age: ClusterAge;
  readonly hasSync: boolean;
  /** Whether a partition may start empty although the cluster is not new. */
  readonly mayLose: boolean;
}

export const holdingStates: readonly PartitionState[] = [
  'held',
  'surplus',
  'replaced',
  'handing-over',
];

export class Duties {
  readonly #options: DutiesOptions;
  readonly #view: PartitionView;
  readonly #self: Self;

  constructor(options: DutiesOptions, self: Self) {
    this.#options = options;
    this.#view = options.view;
    this.#self = self;
  }

  isOwner(partition: number): boolean {
    return this.#isAmong(this.#view.seats.owners[partition] ?? []);
  }

  /** Whether the instance should hold a partition, if it is able to. */
  wants(life: Life): boolean {
    const { partition, hasCopy, mustFinish, isGivenUp, state } = life;
    const { key, isDraining, isRestarting } = this.#self;
    const isOpening = !holdingStates.includes(state) && this.others(partition).length === 0;
    // The owners can fetch only from a holder, so the last copy becomes one wherever it lies.
    if (isDraining) return isOpening && hasCopy && !isRestarting && this.hasHeir(partition);
    if (mustFinish || (isOpening && (hasCopy || isGivenUp))) return true;
    return this.#isAmong(this.#view.seats.ownersOf(partition, key));
  }

  /** The state of the cluster, as an event of `partitionMachine`. */
  situationOf(life: Life): PartitionEvent {
    const { partition } = life;
    const { key, isDraining, isRestarting } = this.#self;
    const isResting = life.declined === 'resting' && !this.isOwner(partition);
    if (this.wants(life) && !isResting) return { type: 'assigned' };
    const staying = this.#view.holders.copiesOf(partition).filter(({ isSurplus }) => !isSurplus);
    // Others count on this copy until this instance has published that it gives the copy up.
    if (staying.some(({ peer }) => peer.key === key)) return { type: 'unassigned' };
    if (isRestarting) return { type: 'covered', isEnough: false };
    const heirs = this.heirs(partition);
    const isSafe = (heir: Seat): boolean =>
      staying.some(({ peer }) => peer.key === heir.peer.key && isCertain(peer));
    const isComplete = heirs.length >= this.#view.seats.copies;
    const isCovered =
      !this.#view.isFrozen &&
      // An instance that stops cannot wait for more servers, so it hands over to those that exist.
      (isComplete || (isDraining && heirs.length > 0)) &&
      heirs.every(isSafe);
    if (!isCovered) return { type: 'unassigned' };
    return { type: 'covered', isEnough: isComplete && this.#mayRelease(life, heirs) };
  }

  /** The owners to which a partition can be handed over. A stop does not wait for the end of another's planned restart. */
  heirs(partition: number): readonly Seat[] {
    const owners = this.#view.seats.owners[partition] ?? [];
    return this.#self.isDraining ? owners.filter(({ restartMs }) => restartMs === 0) : owners;
  }

  /** Whether any other instance can take a partition from this one. */
  hasHeir(partition: number): boolean {
    return this.#self.isRestarting || this.heirs(partition).length > 0;
  }

  /** Where `acquire` would get its data; `undefined` if it has to wait. */
  originOf({ partition, hasCopy, isGivenUp }: Life): PartitionOrigin | undefined {
    const { age, mayLose } = this.#options;
    if (this.others(partition).length > 0) return 'holders';
    if (hasCopy) return 'stored';
    if (isGivenUp) return 'lost';
    // Starting empty would hide the data of a holder that is about to return.
    if (this.#view.isCopyExpected(partition, this.#self.key)) return undefined;
    if (age.isNew(partition)) return 'new';
    return mayLose ? 'lost' : undefined;
  }

  /** Whom a `sync` would address now. */
  exchangeOf({ partition, state }: Life): Exchange {
    const usable = this.others(partition).filter(({ peer }) => peer.isUsable);
    const staying = usable.filter(({ isSurplus }) => !isSurplus);
    // A copy that will be given up needs no more writes, unless it is one of the `copies` that exist for now.
    const isShort = staying.length + Number(state === 'held') < this.#view.seats.copies;
    const isReplaced = state === 'handing-over' && !this.#self.isRestarting;
    return {
      others: peersOf(usable),
      receivers: peersOf(isShort && !isReplaced ? usable : staying),
    };
  }

  /** Whether as many other instances hold a partition as a planned restart of this one needs. */
  hasOtherCopies(partition: number): boolean {
    const lasting = this.others(partition).filter(
      ({ peer }) => isCertain(peer) && peer.instance.mode === 'serving',
    );
    return lasting.length >= Math.max(1, this.#view.seats.copies - 1);
  }

  others(partition: number): readonly Copy[] {
    return this.#view.holders.copiesOf(partition).filter(({ peer }) => peer.key !== this.#self.key);
  }

  #mayRelease({ declined, mustFinish, synced }: Life, heirs: readonly Seat[]): boolean {
    const { hasJoined, isDraining } = this.#self;
    if (declined !== undefined || mustFinish || !(hasJoined || isDraining)) return false;
    return !this.#options.hasSync || includesAll(synced?.receivers ?? [], peersOf(heirs));
  }

  #isAmong(seats: readonly Seat[]): boolean {
    return seats.some(({ peer }) => peer.key === this.#self.key);
  }
}

/** Whether a `sync` has left nothing to do for the holders of `now`. */
export function covers(synced: Exchange | undefined, now: Exchange): boolean {
  return (
    synced?.others.length === now.others.length &&
    includesAll(synced.others, now.others) &&
    includesAll(synced.receivers, now.receivers)
  );
}

function includesAll(peers: readonly Peer[], wanted: readonly Peer[]): boolean {
  return wanted.every((one) => peers.some(({ instance }) => isSameProcess(instance, one.instance)));
}

export function peersOf(all: readonly { readonly peer: Peer }[]): readonly Peer[] {
  return all.map(({ peer }) => peer);
}
