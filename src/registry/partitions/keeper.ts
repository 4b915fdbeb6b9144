/** Runs `partitionMachine` for each partition of this process's instance, and calls the user's functions. */

import { compile } from '../../machines/compile.ts';
import { partitionMachine } from '../../machines/partition-machine.ts';
import type { PartitionEvent, PartitionState } from '../../machines/partition-machine.ts';
import type { NodeLogger } from '../../node/logger.ts';
import type { ServiceInstance } from '../api.ts';
import type { Clock } from '../clock.ts';
import type { OwnOptions, PartitionTransition } from './api.ts';
import type { Claim } from './claim.ts';
import { isSameProcess } from './holder-table.ts';
import type { Copy, Peer } from './holder-table.ts';
import { JobQueue } from './job-queue.ts';
import type { Job } from './job-queue.ts';
import type { PartitionView } from './partition-view.ts';

export interface KeeperOptions {
  readonly service: string;
  readonly copies: number;
  readonly view: PartitionView;
  readonly calls: Pick<OwnOptions, 'acquire' | 'sync' | 'release'>;
  readonly concurrency: number;
  readonly clock: Clock;
  readonly log: NodeLogger;
  changed(transition: PartitionTransition): void;
}

/** This process's instance. */
export interface Self {
  readonly key: string;
  readonly isDraining: boolean;
}

interface Life {
  state: PartitionState;
  /** The other holders when the latest `acquire` or `sync` began. While they are the same, no `sync` is due. */
  synced: readonly Peer[];
  /** The other holders when the running call began. */
  calling: readonly Peer[];
}

/**
 * How long all owners must have held a partition before its hand-over begins. In this time, clients learn of the owners,
 * and an owner that is giving the partition up at the same moment can say so.
 */
export const settleMs = 1_000;

/** A few failures are normal, because a holder refuses requests before the cluster knows that it has given up. */
const firstWarnedFailure = 5;
const warnEveryFailures = 60;

const table = compile(partitionMachine);

export class Keeper {
  readonly #options: KeeperOptions;
  readonly #jobs: JobQueue;
  /** The partitions that are not `absent`. */
  readonly #lives = new Map<number, Life>();
  #self: Self | undefined;

  constructor(options: KeeperOptions) {
    this.#options = options;
    this.#jobs = new JobQueue({
      ...options,
      run: (partition, job, signal) => this.#run(partition, job, signal),
      succeeded: (partition, job) => this.#succeeded(partition, job),
      failed: (partition, job, failure) => this.#failed(partition, job, failure),
    });
  }

  /** What this instance should publish. A partition is published until its last `sync` has finished. */
  get claim(): Pick<Claim, 'held' | 'surplus'> {
    return {
      held: this.inStates(['held']),
      surplus: this.inStates(['surplus', 'replaced', 'handing-over']),
    };
  }

  stateOf(partition: number): PartitionState {
    return this.#lives.get(partition)?.state ?? 'absent';
  }

  /** The partitions in any of these states, sorted. */
  inStates(states: readonly PartitionState[]): readonly number[] {
    const found: number[] = [];
    for (const [partition, { state }] of this.#lives) {
      if (states.includes(state)) found.push(partition);
    }
    return found.sort((a, b) => a - b);
  }

  /** Brings all partitions up to date with the view. Without an instance, aborts all calls and starts none. */
  review(self: Self | undefined): void {
    this.#self = self;
    if (self === undefined) return this.#jobs.clear();
    for (const [partition, owners] of this.#options.view.owners.entries()) {
      const isOwner = owners.some(({ peer }) => peer.key === self.key);
      if (isOwner || this.#lives.has(partition)) this.#review(partition);
    }
    this.#jobs.startDue();
  }

  #review(partition: number): void {
    const self = this.#self;
    if (self === undefined) return;
    const situation = this.#situationOf(partition, self);
    while (this.#send(partition, situation));
    // A subscriber of the transitions may have closed the partitions.
    if (this.#self === undefined) return;
    const job = this.#jobOf(partition, self);
    this.#jobs.want(partition, job, job === 'hand-over' ? settleMs : 0);
    // A call to a machine that has vanished would hang until its timeout, if it has one.
    const { peers } = this.#options.view.holders;
    const isGone = ({ key, instance }: Peer): boolean =>
      !isSameProcess(instance, peers.get(key)?.instance);
    if (this.#lives.get(partition)?.calling.some(isGone)) this.#jobs.interrupt(partition);
  }

  #situationOf(partition: number, self: Self): PartitionEvent {
    const { view, copies } = this.#options;
    const owners = view.owners[partition] ?? [];
    if (owners.some(({ peer }) => peer.key === self.key)) return { type: 'assigned' };
    const staying = view.holders.copiesOf(partition).filter(({ isSurplus }) => !isSurplus);
    const isSafe = (key: string): boolean =>
      staying.some(({ peer }) => peer.key === key && isCertain(peer));
    const isEnough = owners.length >= copies;
    const isCovered =
      !view.isFrozen &&
      // An instance that stops cannot wait for more servers, so it hands over to those that exist.
      (isEnough || (self.isDraining && owners.length > 0)) &&
      owners.every(({ peer }) => isSafe(peer.key)) &&
      // Others count on this copy until this instance has published that it gives the copy up.
      !staying.some(({ peer }) => peer.key === self.key);
    return isCovered ? { type: 'covered', isEnough } : { type: 'unassigned' };
  }

  #jobOf(partition: number, self: Self): Job | undefined {
    const life = this.#lives.get(partition);
    if (life === undefined) return undefined;
    switch (life.state) {
      case 'wanted':
      case 'acquiring': {
        // Starting empty would hide the data of a holder that is about to return.
        const isOrphan = this.#others(partition).length === 0;
        const mustWait = isOrphan && this.#options.view.isHolderAway(partition, self.key);
        return mustWait ? undefined : 'acquire';
      }
      case 'held':
      case 'surplus':
        return this.#isSyncDue(partition, life) ? 'sync' : undefined;
      case 'replaced':
      case 'handing-over':
        return 'hand-over';
      case 'releasing':
        return 'release';
      case 'dormant':
      case 'absent':
        return undefined;
      default:
        return life.state satisfies never;
    }
  }

  #isSyncDue(partition: number, life: Life): boolean {
    if (this.#options.calls.sync === undefined) return false;
    const others = this.#others(partition).filter(({ peer }) => peer.isUsable);
    const isKnown = ({ peer }: Copy): boolean =>
      life.synced.some(({ instance }) => isSameProcess(instance, peer.instance));
    if (others.length === life.synced.length && others.every(isKnown)) return false;
    // A holder that leaves and returns must count as a change, although the holders are then as before.
    life.synced = [];
    return this.#receivers(life, others).length > 0;
  }

  /** A copy that will be given up needs no more writes, unless it is one of the `copies` that exist for now. */
  #receivers({ state }: Life, others: readonly Copy[]): readonly Copy[] {
    const staying = others.filter(({ isSurplus }) => !isSurplus);
    const isShort = staying.length + Number(state === 'held') < this.#options.copies;
    return isShort && state !== 'handing-over' ? others : staying;
  }

  #run(partition: number, job: Job, signal: AbortSignal): unknown {
    const { calls } = this.#options;
    const life = this.#lives.get(partition) as Life; // Only a partition that is not absent has a job.
    const others = this.#others(partition);
    const usable = others.filter(({ peer }) => peer.isUsable);
    // A critical holder is a poor source, but a better one than none.
    const sources = job === 'acquire' && usable.length === 0 ? others : usable;
    life.calling = job === 'release' ? [] : sources.map(({ peer }) => peer);
    if (job === 'release') return calls.release(partition, { signal });
    if (job !== 'sync') this.#send(partition, { type: 'started' });
    if (job === 'acquire') return calls.acquire(partition, { from: instancesOf(sources), signal });
    const to = instancesOf(this.#receivers(life, usable));
    return to.length === 0 ? undefined : calls.sync?.(partition, { to, signal });
  }

  #succeeded(partition: number, job: Job): void {
    const life = this.#lives.get(partition) as Life;
    [life.synced, life.calling] = [life.calling, []];
    if (job !== 'sync') this.#send(partition, { type: 'succeeded' });
    this.#review(partition);
  }

  #failed(partition: number, job: Job, failure: { error: unknown; failures: number }): void {
    const { service, log } = this.#options;
    const { error: err, failures } = failure;
    const call = job === 'hand-over' ? 'sync' : job;
    const level = failures % warnEveryFailures === firstWarnedFailure ? 'warn' : 'debug';
    log[level]({ service, partition, failures, err }, `${call} failed, and will be retried`);
    if (job !== 'sync') this.#send(partition, { type: 'failed' });
  }

  /** Returns whether the event has changed the state. */
  #send(partition: number, event: PartitionEvent): boolean {
    const life = this.#lives.get(partition) ?? { state: 'absent', synced: [], calling: [] };
    const from = life.state;
    const to = table.step(from, event, {})?.target ?? from;
    if (to === from) return false;
    life.state = to;
    if (to === 'absent') this.#lives.delete(partition);
    else this.#lives.set(partition, life);
    this.#options.changed({ partition, from, to });
    return true;
  }

  #others(partition: number): readonly Copy[] {
    const copies = this.#options.view.holders.copiesOf(partition);
    return copies.filter(({ peer }) => peer.key !== this.#self?.key);
  }
}

/** Whether nothing suggests that an instance, and with it its copies, might be gone. */
function isCertain({ instance, isUsable }: Peer): boolean {
  return isUsable && instance.nodeStatus === 'alive' && !instance.isStale;
}

function instancesOf(copies: readonly Copy[]): readonly ServiceInstance[] {
  return copies.map(({ peer }) => peer.instance);
}
