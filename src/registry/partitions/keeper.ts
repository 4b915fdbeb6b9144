/** Runs `partitionMachine` for each partition of this process's instance, and calls the user's functions. */

import { compile } from '../../machines/compile.ts';
import { partitionMachine } from '../../machines/partition-machine.ts';
import type { PartitionEvent, PartitionState } from '../../machines/partition-machine.ts';
import { errorCode, errorMessage } from '../../model/error-message.ts';
import type { NodeLogger } from '../../node/logger.ts';
import type { ServiceInstance } from '../api.ts';
import type { Clock } from '../clock.ts';
import type { OwnOptions, PartitionTransition } from './api.ts';
import type { Claim } from './claim.ts';
import { ClusterAge } from './cluster-age.ts';
import { covers, Duties, holdingStates, peersOf } from './duties.ts';
import type { DutiesOptions, Exchange, Life, Self } from './duties.ts';
import { isSameProcess } from './holder-table.ts';
import { JobQueue } from './job-queue.ts';
import type { Job } from './job-queue.ts';
import type { OwnSettings } from './own-options.ts';
import type { PartitionView } from './partition-view.ts';
import type { Peer } from './peers.ts';
import type { Layout } from './placement.ts';

export interface KeeperOptions extends Layout, Omit<OwnSettings, 'id'> {
  readonly service: string;
  readonly view: PartitionView;
  readonly calls: Pick<OwnOptions, 'acquire' | 'sync' | 'release'>;
  readonly clock: Clock;
  readonly log: NodeLogger;
  changed(transition: PartitionTransition): void;
  /** Asks for a `review`, and for the claim to be published again. */
  wake(): void;
}

interface KeptLife extends Life {
  job: Job | undefined;
  /** The holders that the running call addresses. */
  calling: Exchange | undefined;
  /** The call that keeps failing and its error code, such as `acquire-ENOSPC`. */
  failure: string | undefined;
  cancelRest: (() => void) | undefined;
}

/**
 * How long all owners must have held a partition before its hand-over begins. In this time, clients learn of the owners,
 * and an owner that is giving the partition up at the same moment can say so.
 */
export const settleMs = 1_000;

/** A few failures are normal, because a holder refuses requests before the cluster knows that it has given up. */
const firstWarnedFailure = 5;
const warnEveryFailures = 60;
/** So many failures of `acquire` take about 8 s. By then, a source that has died is known to be dead. */
const failuresBeforeDeclining = 8;
/** How long an owner that has given way waits before it tries again. */
const restMs = 30_000;

const table = compile(partitionMachine);

export class Keeper {
  readonly #options: KeeperOptions;
  readonly #rules: DutiesOptions;
  readonly #jobs: JobQueue;
  /** The partitions that are not `absent`. */
  readonly #lives = new Map<number, KeptLife>();
  /** `undefined` while the instance is not registered. */
  #duties: Duties | undefined;

  constructor(options: KeeperOptions) {
    const { view, calls, count, copies, startEmpty, stored = [] } = options;
    const mayLose = startEmpty === 'always';
    const isOld = startEmpty === 'never' || stored.length > 0;
    const age = new ClusterAge({ count, foundersMin: mayLose ? 0 : copies, isOld });
    this.#options = options;
    this.#rules = { view, age, mayLose, hasSync: calls.sync !== undefined };
    this.#jobs = new JobQueue({
      ...options,
      run: (partition, job, signal) => this.#run(this.#lifeOf(partition), job, signal),
      succeeded: (partition, job) => this.#succeeded(this.#lifeOf(partition), job),
      failed: (partition, job, failure) => this.#failed(this.#lifeOf(partition), job, failure),
    });
  }

  /** Takes note of the partitions on the disk. */
  start(): void {
    for (const partition of this.#options.stored ?? []) {
      const life = { ...this.#lifeOf(partition), hasCopy: true, isFromDisk: true };
      this.#send(life, { type: 'stored' });
    }
  }

  /** What this instance should publish. A partition is published as held or surplus until its last `sync` has finished. */
  get claim(): Omit<Claim, keyof Layout | 'author' | 'restartMs'> {
    const isStored = ({ hasCopy, state, isFromDisk, job }: KeptLife): boolean =>
      hasCopy && (!holdingStates.includes(state) || (isFromDisk && job === 'sync'));
    const failing = this.#where(({ failure }) => failure !== undefined);
    return {
      held: this.#where(({ state }) => state === 'held'),
      surplus: this.#where(({ state }) => state !== 'held' && holdingStates.includes(state)),
      stored: new Set(this.#where(isStored)),
      wanted: new Set(this.#where(({ state }) => state === 'wanted' || state === 'acquiring')),
      declined: new Set(this.#where(({ declined }) => declined !== undefined)),
      failing: new Set(failing),
      failure: this.#lives.get(failing[0] ?? -1)?.failure ?? '',
      age: this.#rules.age.age,
    };
  }

  /** Whether partitions are still on their way here. One that has no source yet does not count, or no cluster could start. */
  get isAcquiring(): boolean {
    const lives = [...this.#lives.values()];
    if (lives.some(({ job, declined }) => job === 'acquire' && declined === undefined)) return true;
    return lives.some(({ declined }) => declined) && lives.every(({ state }) => state !== 'held');
  }

  /** The partitions that a drain waits for. The last server has nobody to wait for. */
  get toHandOver(): readonly number[] {
    const duties = this.#duties;
    const isBusy = ({ state, job, failure }: KeptLife): boolean =>
      holdingStates.includes(state) ||
      state === 'releasing' ||
      (job !== undefined && failure === undefined);
    return this.#where((life) => isBusy(life) && (duties?.hasHeir(life.partition) ?? false));
  }

  /** The partitions that a planned restart would leave with too few holders. */
  neededFrom(self: Self): readonly number[] {
    const duties = new Duties(this.#rules, self);
    return this.#where(
      ({ partition, state }) => holdingStates.includes(state) && !duties.hasOtherCopies(partition),
    );
  }

  stateOf(partition: number): PartitionState {
    return this.#lives.get(partition)?.state ?? 'absent';
  }

  /** Starts a partition without a holder on this instance, from which its owners then fetch it. Returns whether it did. */
  giveUp(partition: number): boolean {
    const life = this.#lifeOf(partition);
    if (life.hasCopy) return false;
    life.isGivenUp = true;
    this.#review(life);
    this.#jobs.startDue();
    return life.state !== 'absent';
  }

  /** Brings all partitions up to date with the view. Without an instance, aborts all calls and starts none. */
  review(self: Self | undefined): void {
    const { view, count } = this.#options;
    const duties = self && new Duties(this.#rules, self);
    this.#duties = duties;
    if (duties === undefined) return this.#jobs.clear();
    this.#rules.age.update(view.holders.peers);
    for (let partition = 0; partition < count; partition += 1) {
      if (this.#lives.has(partition) || duties.isOwner(partition)) {
        this.#review(this.#lifeOf(partition));
      }
    }
    this.#jobs.startDue();
  }

  #review(life: KeptLife): void {
    const duties = this.#duties;
    if (duties === undefined) return;
    if (duties.others(life.partition).length > 0) life.isGivenUp = false;
    if (life.declined !== undefined && !duties.wants(life)) life.declined = undefined;
    while (this.#send(life, duties.situationOf(life)));
    // A subscriber of the transitions may have closed the partitions.
    if (this.#duties === undefined) return;
    const job = this.#jobOf(life, duties);
    if (job !== life.job && life.declined === undefined) life.failure = undefined;
    life.job = job;
    this.#jobs.want(life.partition, job, job === 'hand-over' ? settleMs : 0);
    // A call to a machine that has vanished would hang until its timeout, if it has one.
    const { peers } = this.#options.view.holders;
    const isGone = ({ key, instance }: Peer): boolean =>
      !isSameProcess(instance, peers.get(key)?.instance);
    if (life.calling?.others.some(isGone)) this.#jobs.interrupt(life.partition);
  }

  #jobOf(life: KeptLife, duties: Duties): Job | undefined {
    switch (life.state) {
      case 'wanted':
      case 'acquiring':
        return duties.originOf(life) === undefined ? undefined : 'acquire';
      case 'held':
      case 'surplus':
      case 'dormant':
        return this.#isSyncDue(life, duties) ? 'sync' : undefined;
      case 'replaced':
      case 'handing-over':
        return 'hand-over';
      case 'releasing':
        return 'release';
      case 'absent':
        return undefined;
      default:
        return life.state satisfies never;
    }
  }

  #isSyncDue(life: KeptLife, duties: Duties): boolean {
    if (!this.#rules.hasSync) return false;
    const exchange = duties.exchangeOf(life);
    if (covers(life.synced, exchange)) return false;
    // A holder that leaves and returns must count as a change, although the holders are then as before.
    life.synced = undefined;
    return exchange.receivers.length > 0;
  }

  #run(life: KeptLife, job: Job, signal: AbortSignal): unknown {
    const { calls } = this.#options;
    const { partition } = life;
    const duties = this.#duties as Duties; // Without an instance, there are no jobs.
    life.calling = undefined;
    if (job === 'acquire') return this.#acquire(life, duties, signal);
    if (job === 'release') {
      life.hasCopy = false;
      return calls.release(partition, { signal });
    }
    if (job === 'hand-over') this.#send(life, { type: 'started' });
    life.calling = duties.exchangeOf(life);
    const to = instancesOf(life.calling.receivers);
    return to.length === 0 ? undefined : calls.sync?.(partition, { to, signal });
  }

  #acquire(life: KeptLife, duties: Duties, signal: AbortSignal): unknown {
    const { calls, stored } = this.#options;
    const origin = duties.originOf(life);
    // The last holder has gone since the latest review.
    if (origin === undefined) return this.#jobs.want(life.partition, undefined);
    const holders = peersOf(duties.others(life.partition));
    const usable = holders.filter(({ isUsable }) => isUsable);
    // A critical holder is a poor source, but a better one than none.
    const sources = usable.length === 0 ? holders : usable;
    life.calling = { others: sources, receivers: [] };
    life.mustFinish ||= stored === undefined && sources.length === 0 && this.#rules.hasSync;
    this.#send(life, { type: 'started' });
    return calls.acquire(life.partition, { from: instancesOf(sources), origin, signal });
  }

  #succeeded(life: KeptLife, job: Job): void {
    // An `acquire` has no receivers, so a `sync` follows it: the disk may have had records that the sources lack.
    [life.synced, life.calling] = [life.calling, undefined];
    if (job === 'acquire') {
      life.hasCopy = true;
      life.mustFinish = life.isGivenUp = false;
      life.declined = undefined;
    } else life.isFromDisk = false;
    if (life.declined === undefined) life.failure = undefined;
    if (job !== 'sync') this.#send(life, { type: 'succeeded' });
    this.#review(life);
    this.#options.wake();
  }

  #failed(life: KeptLife, job: Job, failure: { error: unknown; failures: number }): void {
    const { service, log } = this.#options;
    const { error: err, failures } = failure;
    const { partition } = life;
    const call = job === 'hand-over' ? 'sync' : job;
    const level = failures % warnEveryFailures === firstWarnedFailure ? 'warn' : 'debug';
    log[level]({ service, partition, failures, err }, `${call} failed, and will be retried`);
    if (failures >= firstWarnedFailure) life.failure ??= `${call}-${codeOf(err)}`;
    const isUnable = failures >= failuresBeforeDeclining || life.declined !== undefined;
    if (job === 'acquire' && isUnable) this.#decline(life);
    if (job !== 'sync') this.#send(life, { type: 'failed' });
    if (life.failure !== undefined) this.#options.wake();
  }

  #decline(life: KeptLife): void {
    life.declined = 'resting';
    life.cancelRest?.();
    life.cancelRest = this.#options.clock.after(restMs, () => {
      life.declined &&= 'due';
      this.#options.wake();
    });
  }

  /** Returns whether the event has changed the state. */
  #send(life: KeptLife, event: PartitionEvent): boolean {
    const { partition, state: from } = life;
    const to = table.step(from, event, {})?.target ?? from;
    if (to === from) return false;
    life.state = to;
    if (to === 'absent') this.#lives.delete(partition);
    else this.#lives.set(partition, life);
    this.#options.changed({ partition, from, to });
    return true;
  }

  #lifeOf(partition: number): KeptLife {
    return (
      this.#lives.get(partition) ?? {
        partition,
        state: 'absent',
        hasCopy: false,
        isFromDisk: false,
        mustFinish: false,
        isGivenUp: false,
        declined: undefined,
        synced: undefined,
        job: undefined,
        calling: undefined,
        failure: undefined,
        cancelRest: undefined,
      }
    );
  }

  /** The partitions that pass a test, sorted. */
  #where(test: (life: KeptLife) => boolean): readonly number[] {
    const found: number[] = [];
    for (const life of this.#lives.values()) if (test(life)) found.push(life.partition);
    return found.sort((a, b) => a - b);
  }
}

/** Only an error's code is published, because its message might hold a secret. */
function codeOf(error: unknown): string {
  return /^[A-Z][A-Z\d_]{3,39}\b/.exec(errorCode(error) ?? errorMessage(error))?.[0] ?? '';
}

function instancesOf(peers: readonly Peer[]): readonly ServiceInstance[] {
  return peers.map(({ instance }) => instance);
}
