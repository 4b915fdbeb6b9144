/** Runs `partitionMachine` for each partition of this process's instance, and calls the user's functions. */

import { compile } from '../../../machines/compile.ts';
import { partitionMachine } from '../../../machines/partition-machine.ts';
import type { PartitionEvent, PartitionState } from '../../../machines/partition-machine.ts';
import { existing } from '../../../system/files/replace-file.ts';
import type { ServiceInstance } from '../../api.ts';
import { Answers } from '../calls/answers.ts';
import { badCopyCall, codeOf, hangCode } from '../claims/claim.ts';
import { AnyCopy } from './any-copy.ts';
import { GroupReplication } from './group-replication.ts';
import { callOf, JobQueue } from './job-queue.ts';
import type { Failure, Job } from './job-queue.ts';
import { ownClaimOf } from './own-claim.ts';
import type { OwnClaim } from './own-claim.ts';
import type { LocalPartition, OwnContext, Self } from './own-context.ts';
import { keepsGroups } from './own-options.ts';
import type { Peer } from '../claims/peers.ts';
import { isHolding, Policy } from './policy.ts';
import { mixIn } from './replication.ts';
import type { Mix, Replication } from './replication.ts';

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
const cooldownMs = 30_000;

const table = compile(partitionMachine);

export class LocalPartitions {
  readonly replication: Replication;
  readonly answers: Answers;
  /** An instance without seeds meets the others only after `own`, and so escapes its refusal. */
  mix: Mix | undefined;
  readonly #options: OwnContext;
  readonly #jobs: JobQueue;
  /** The partitions that are not `absent`. Only `#send` changes them. */
  readonly #locals = new Map<number, LocalPartition>();
  /** The holders that the latest call for each partition has addressed. */
  readonly #called = new Map<number, readonly Peer[]>();
  /** `undefined` while the instance is not registered. */
  #policy: Policy | undefined;
  /** Whether copies on the disk have yet to begin their `acquire`, as after a restart. */
  #isOpening = false;

  constructor(options: OwnContext) {
    this.#options = options;
    const Design = keepsGroups(options) ? GroupReplication : AnyCopy;
    this.replication = new Design({
      ...options,
      isLocal: (partition) => this.#locals.has(partition),
      syncAgain: (partition) => this.#send(partition, { type: 'sync-outdated' }),
      hasSynced: () => !this.#locals.values().some((local) => this.#policy?.delaysMerge(local)),
      startHere: (partition) => this.#startHere(partition),
    });
    this.answers = new Answers(options, this.replication);
    this.#jobs = new JobQueue({
      ...options,
      run: (partition, job, signal, makeRoom) => this.#run(partition, job, signal, makeRoom),
      // A new copy can take minutes. Meanwhile, quorums may need the copies that only have to be opened.
      mustWait: (partition, job) =>
        job === 'acquire' && this.#isOpening && this.#localOf(partition).copy !== 'stored',
      succeeded: (partition, job) => this.#succeeded(partition, job),
      failed: (partition, failure) => this.#failed(partition, failure),
    });
  }

  /** Follows the view, and tells the machines of the partitions on the disk. */
  start(): void {
    this.#options.view.changed$.subscribe((changed) => this.replication.reconsider(changed));
    for (const partition of this.#options.stored ?? []) this.#send(partition, { type: 'stored' });
  }

  get claim(): OwnClaim {
    return ownClaimOf({
      count: this.#options.count,
      locals: [...this.#locals.values()].sort((a, b) => a.partition - b.partition),
      replication: this.replication,
      policy: this.#policy,
      problemOf: (local) => this.#problemOf(local),
    });
  }

  /** Whether partitions are still on their way here. One that has no source yet does not count, or no cluster could start. */
  get isAcquiring(): boolean {
    const all = [...this.#locals.values()];
    if (all.some((local) => !local.declined && this.#policy?.isArriving(local))) return true;
    return all.some(({ declined }) => declined) && all.every(({ state }) => state !== 'held');
  }

  /** Whether any owner, here or elsewhere, has yet to replace a missing copy. */
  get isRepairPending(): boolean {
    return Array(this.#options.count)
      .keys()
      .some((partition) => this.#policy?.isBeingRepaired(partition));
  }

  /** The partitions that a drain waits for. */
  get toHandOver(): readonly number[] {
    return this.where((local) =>
      this.#policy?.delaysDrain(local, this.#failureOf(local) !== undefined),
    );
  }

  stateOf(partition: number): PartitionState {
    return this.#locals.get(partition)?.state ?? 'absent';
  }

  /** Lets those of the partitions go on that wait, and returns them. */
  giveUp(partitions: ReadonlySet<number>): readonly number[] {
    if (partitions.size > 0)
      this.replication.assertMayGiveUp(partitions.size === this.#options.count);
    if (this.#policy === undefined) return [];
    this.#options.wake();
    return [...partitions].filter((partition) => this.replication.giveUp(this.#localOf(partition)));
  }

  #startHere(partition: number): boolean {
    if (!this.#policy?.wants({ ...this.#localOf(partition), isGivenUp: true })) return false;
    this.#jobs.want(partition, undefined);
    this.#send(partition, { type: 'assigned' });
    this.#send(partition, { type: 'given-up' });
    this.#review(partition);
    this.#jobs.startDue();
    return true;
  }

  reportBadCopy(partition: number, err: unknown): void {
    const { service, log } = this.#options;
    const { copy } = this.#localOf(partition);
    this.replication.lose(partition);
    this.#options.wake();
    if (copy === undefined || copy === 'bad') return;
    log.error({ service, partition, err }, 'the copy of a partition is bad');
    this.#jobs.want(partition, undefined);
    this.#send(partition, { type: 'damaged', fault: codeOf(err) });
    this.replication.writer.distrust();
  }

  requestSync(partition: number): void {
    const local = this.#localOf(partition);
    if (!isHolding(local) || local.sync === undefined) return;
    this.#send(partition, { type: 'sync-outdated' });
    this.#options.wake();
  }

  /** Brings all partitions up to date with the view. Without an instance, aborts all calls and starts none. */
  review(self: Self | undefined): void {
    if (self === undefined) {
      this.#policy = undefined;
      this.replication.stop();
      return this.#jobs.clear();
    }
    const policy = new Policy(this.#options, this.replication, self);
    this.#policy = policy;
    this.replication.update(self);
    this.#reportMix();
    // A final `sync` sends every write, and a second one would wait behind all others.
    for (const partition of this.answers.review(self.key))
      if (this.stateOf(partition) !== 'handing-over') this.requestSync(partition);
    for (let partition = 0; partition < this.#options.count; partition += 1) {
      if (this.#locals.has(partition) || policy.isOwner(partition)) this.#review(partition);
    }
    this.#isOpening = this.#locals.values().some((local) => this.#awaitsOpening(local, policy));
    this.#jobs.startDue();
    this.replication.writer.saveIfDue();
  }

  #awaitsOpening(local: LocalPartition, policy: Policy): boolean {
    const { copy, declined, partition } = local;
    if (copy !== 'stored' || declined !== undefined) return false;
    return !this.#jobs.hasBegun(partition) && policy.isArriving(local);
  }

  #reportMix(): void {
    const { service, view, log } = this.#options;
    const mix = mixIn(service, view, keepsGroups(this.#options));
    if (mix && !this.mix)
      log.error({ service, err: mix.error }, 'instances disagree about startEmpty');
    this.mix = mix;
  }

  #review(partition: number): void {
    const policy = this.#policy;
    if (policy === undefined) return;
    const now = (): LocalPartition => this.#localOf(partition);
    const send = (event: PartitionEvent): boolean => this.#send(partition, event);
    if (now().isGivenUp && policy.isServed(partition)) send({ type: 'found' });
    const mustWithdraw = isHolding(now()) && !this.replication.mayStay(partition);
    if (mustWithdraw && send({ type: 'outnumbered' })) this.replication.withdraw(partition);
    if (now().declined && !policy.wants(now())) send({ type: 'excused' });
    do {
      // The machine forgets the sync, so a holder that leaves and returns counts as a change too.
      if (policy.isSyncOutdated(now())) send({ type: 'sync-outdated' });
    } while (send(policy.situationOf(now())));
    // A subscriber of the transitions may have closed the partitions.
    if (this.#policy === undefined) return;
    const job = policy.jobOf(now());
    this.#jobs.want(partition, job, job === 'hand-over' ? settleMs : 0);
    // A call to a vanished machine or a dead disk would hang until its timeout, if it has one.
    const isGone = ({ process }: Peer): boolean =>
      this.#options.view.holders.peersOf(partition).every((peer) => peer.process !== process);
    if (this.#called.get(partition)?.some(isGone)) this.#jobs.interrupt(partition);
  }

  #run(partition: number, job: Job, signal: AbortSignal, makeRoom: () => void): unknown {
    const policy = this.#policy as Policy; // Without an instance, there are no jobs.
    this.#called.delete(partition);
    if (job === 'acquire') return this.#acquire(partition, signal, makeRoom);
    if (job === 'release') return this.#release(partition, policy, signal);
    if (job === 'hand-over') this.#send(partition, { type: 'started' });
    const { others, receivers } = policy.targetsOf(this.#localOf(partition));
    this.#called.set(partition, receivers);
    this.replication.syncStarted(partition, receivers);
    this.#send(partition, {
      type: 'sync-started',
      others: others.map(({ process }) => process),
      receivers: receivers.map(({ process }) => process),
    });
    if (receivers.length === 0 || this.#options.calls.sync === false) return undefined;
    const synced = this.answers.sync(partition, { to: instancesOf(receivers), signal });
    // An `acquire` that was aborted may have made no file.
    return this.#localOf(partition).copy === undefined ? existing(synced) : synced;
  }

  #acquire(partition: number, signal: AbortSignal, makeRoom: () => void): unknown {
    const { calls, stored } = this.#options;
    const plan = this.replication.planOf(this.#localOf(partition));
    // The last holder has gone since the latest review.
    if (plan === undefined) return this.#jobs.want(partition, undefined);
    // If this is the last stored copy, the others need not wait for its end.
    if (this.#isOpening) this.#options.wake();
    const { origin, sources } = plan;
    this.#called.set(partition, sources);
    this.#send(partition, { type: 'started' });
    if (stored === undefined && sources.length === 0 && calls.sync !== false) {
      this.#send(partition, { type: 'loading' });
    }
    const context = { from: instancesOf(sources), origin, signal };
    const acquire = (): Promise<void> => this.answers.acquire(partition, context);
    const copied = this.replication.copy(partition, { acquire, makeRoom, signal });
    return copied.then((counts) => counts || this.#jobs.interrupt(partition));
  }

  #release(partition: number, policy: Policy, signal: AbortSignal): unknown {
    // The call may have waited for its turn, and an owner may have gone since the latest review.
    if (this.#send(partition, policy.situationOf(this.#localOf(partition)))) {
      return this.#jobs.want(partition, undefined);
    }
    this.#send(partition, { type: 'started' });
    return this.answers.release(partition, signal);
  }

  #succeeded(partition: number, job: Job): void {
    this.#called.delete(partition);
    if (callOf(job) === 'sync') {
      this.#send(partition, { type: 'synced' });
      this.replication.synced(partition);
    }
    if (job !== 'sync') this.#send(partition, { type: 'succeeded' });
    this.#review(partition);
    this.#options.wake();
  }

  #failed(partition: number, failure: Failure): void {
    const { service, log } = this.#options;
    const { job, error: err, failures } = failure;
    const level = failures % warnEveryFailures === firstWarnedFailure ? 'warn' : 'debug';
    log[level]({ service, partition, failures, err }, `${callOf(job)} failed, and will be retried`);
    const isUnable = failures >= failuresBeforeDeclining || this.#localOf(partition).declined;
    if (job === 'acquire' && isUnable) this.#decline(partition, codeOf(err));
    if (job !== 'sync') this.#send(partition, { type: 'failed' });
    if (this.#failureOf(this.#localOf(partition)) !== undefined) this.#options.wake();
  }

  #decline(partition: number, fault: string): void {
    this.#send(partition, { type: 'declined', fault });
    const { declined } = this.#localOf(partition);
    this.#options.clock.after(cooldownMs, () => {
      if (this.#localOf(partition).declined !== declined) return;
      this.#send(partition, { type: 'rested' });
      this.#options.wake();
    });
  }

  #problemOf(local: LocalPartition): string | undefined {
    const hanging = this.#jobs.hangingJobOf(local.partition);
    if (local.copy === 'bad') return `${badCopyCall}-${local.fault}`;
    return hanging === undefined ? this.#failureOf(local) : `${callOf(hanging)}-${hangCode}`;
  }

  /** The call that keeps failing and its error code, such as `acquire-ENOSPC`. */
  #failureOf({ partition, declined, fault }: LocalPartition): string | undefined {
    if (declined !== undefined) return `acquire-${fault}`;
    const failure = this.#jobs.failureOf(partition);
    if (failure === undefined || failure.failures < firstWarnedFailure) return undefined;
    return `${callOf(failure.job)}-${codeOf(failure.error)}`;
  }

  /** Returns whether the event has changed the state. */
  #send(partition: number, event: PartitionEvent): boolean {
    const before = this.#localOf(partition);
    const step = table.step(before.state, event, before);
    if (step === undefined) return false;
    const [from, to] = [before.state, step.target];
    const context = step.remembers ? table.remember(before, event) : before;
    if (to === 'absent') this.#locals.delete(partition);
    else this.#locals.set(partition, { ...context, partition, state: to });
    if ((from === 'absent') !== (to === 'absent')) this.replication.reconsider([partition]);
    if (to === from) return false;
    this.#options.wake();
    this.#options.emit({ partition, from, to });
    return true;
  }

  #localOf(partition: number): LocalPartition {
    return this.#locals.get(partition) ?? { partition, state: 'absent' };
  }

  /** The partitions that pass a test, sorted. */
  where(test: (local: LocalPartition) => boolean | undefined): readonly number[] {
    const found: number[] = [];
    for (const local of this.#locals.values()) if (test(local)) found.push(local.partition);
    return found.sort((a, b) => a - b);
  }
}

function instancesOf(peers: readonly Peer[]): readonly ServiceInstance[] {
  return peers.map(({ holder }) => holder);
}
