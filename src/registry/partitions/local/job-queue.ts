/** Runs at most one job for each partition, a limited number at a time. Retries failed jobs, and aborts obsolete ones. */

import { backOffMs } from '../../../utils/back-off.ts';
import { inNextTurn } from '../../../system/tasks/next-turn.ts';
import type { OwnContext } from './own-context.ts';

export type Job = 'acquire' | 'sync' | 'hand-over' | 'release';

export interface Failure {
  readonly job: Job;
  readonly error: unknown;
  /** The number of failures in a row. */
  readonly failures: number;
}

/** `concurrency` applies to each kind of job. The kinds do not share it, so that hanging calls of one kind starve no other. */
export interface JobQueueOptions extends OwnContext {
  /** After `makeRoom`, the job goes on, but no longer counts towards the limit, or as a call that hangs. */
  run(partition: number, job: Job, signal: AbortSignal, makeRoom: () => void): unknown;
  /** Whether a due job must leave its place to others for now. Call `startDue` when that may have ended. */
  mustWait(partition: number, job: Job): boolean;
  succeeded(partition: number, job: Job): void;
  failed(partition: number, failure: Failure): void;
}

interface Wanted {
  readonly job: Job;
  failure: Failure | undefined;
  /** Set while the job waits for its delay or its back-off. */
  cancelWait: (() => void) | undefined;
}

const retries = { firstMs: 100, maxMs: 5_000 };

/** The queue yields to the event loop after this many calls. Calls that return at once would otherwise block it. */
export const jobsPerTurnMax = 256;

/** The user's function that a job calls. */
export function callOf(job: Job): string {
  return job === 'hand-over' ? 'sync' : job;
}

export class JobQueue {
  readonly #options: JobQueueOptions;
  readonly #wanted = new Map<number, Wanted>();
  readonly #running = new Map<number, AbortController>();
  readonly #hanging = new Map<number, Job>();
  readonly #lanes = new Map<Job, { readonly due: Set<number>; readonly running: Set<number> }>();
  #startedSincePause = 0;

  constructor(options: JobQueueOptions) {
    this.#options = options;
  }

  /** The latest failure of the job that a partition needs. */
  failureOf(partition: number): Failure | undefined {
    return this.#wanted.get(partition)?.failure;
  }

  /** Whether a call for the partition runs, or has failed. */
  hasBegun(partition: number): boolean {
    return this.#running.has(partition) || this.failureOf(partition) !== undefined;
  }

  hangingJobOf(partition: number): Job | undefined {
    return this.#hanging.get(partition);
  }

  /** Sets the job that a partition needs, and aborts any other job of it. A new job waits for `delayMs`. */
  want(partition: number, job: Job | undefined, delayMs = 0): void {
    const before = this.#wanted.get(partition);
    if (before?.job === job) return;
    if (before !== undefined) {
      before.cancelWait?.();
      this.#laneOf(before.job).due.delete(partition);
      this.#wanted.delete(partition);
    }
    if (job !== undefined) {
      const wanted = { job, failure: undefined, cancelWait: undefined };
      this.#wanted.set(partition, wanted);
      this.#enqueue(partition, wanted, delayMs);
    }
    this.interrupt(partition);
  }

  /** Aborts a partition's running call. If its job is still wanted, the job runs again when the call has ended. */
  interrupt(partition: number): void {
    this.#running.get(partition)?.abort();
  }

  /** Starts as many due jobs as the limit allows. */
  startDue(): void {
    for (const [job, lane] of this.#lanes) {
      for (const partition of lane.due) {
        if (lane.running.size >= this.#options.concurrency) break;
        if (this.#running.has(partition) || this.#options.mustWait(partition, job)) continue;
        if (!this.#mayStart()) return;
        lane.due.delete(partition);
        void this.#run(partition, this.#wanted.get(partition) as Wanted); // Never rejects.
      }
    }
  }

  /** Aborts and forgets all jobs. */
  clear(): void {
    for (const partition of this.#wanted.keys()) this.want(partition, undefined);
  }

  #mayStart(): boolean {
    if (this.#startedSincePause === jobsPerTurnMax) return false;
    if (++this.#startedSincePause < jobsPerTurnMax) return true;
    inNextTurn(() => {
      this.#startedSincePause = 0;
      this.startDue();
    });
    return true;
  }

  #enqueue(partition: number, wanted: Wanted, delayMs: number): void {
    const { due } = this.#laneOf(wanted.job);
    if (delayMs === 0) return void due.add(partition);
    wanted.cancelWait = this.#options.clock.after(delayMs, () => {
      due.add(partition);
      this.startDue();
    });
  }

  async #run(partition: number, wanted: Wanted): Promise<void> {
    const { service, stuckAfterMs, clock, log } = this.#options;
    const { job } = wanted;
    const lane = this.#laneOf(job);
    const controller = new AbortController();
    this.#running.set(partition, controller);
    lane.running.add(partition);
    // Such a call goes on, because it may only be slow.
    const cancelWatch = clock.after(stuckAfterMs, () => {
      this.#hanging.set(partition, job);
      log.warn({ service, partition }, `${callOf(job)} has not ended within stuckAfterMs`);
      this.#options.wake();
    });
    const endCall = (): void => {
      cancelWatch();
      if (this.#hanging.delete(partition)) this.#options.wake();
      lane.running.delete(partition);
    };
    const makeRoom = (): void => {
      endCall();
      this.startDue();
    };
    const call = (): unknown => this.#options.run(partition, job, controller.signal, makeRoom);
    const failure = await Promise.try(call).then(
      () => undefined,
      (error: unknown) => ({ error }),
    );
    endCall();
    this.#running.delete(partition);
    if (controller.signal.aborted) {
      // An aborted call may have returned early, so its success does not count.
      if (this.#wanted.get(partition) === wanted) lane.due.add(partition);
    } else if (failure === undefined) {
      this.#wanted.delete(partition);
      this.#options.succeeded(partition, job);
    } else {
      // The call may have left requests running.
      controller.abort();
      const failures = (wanted.failure?.failures ?? 0) + 1;
      wanted.failure = { job, ...failure, failures };
      this.#enqueue(partition, wanted, backOffMs(failures, retries, Math.random));
      this.#options.failed(partition, wanted.failure);
    }
    this.startDue();
  }

  #laneOf(job: Job): { readonly due: Set<number>; readonly running: Set<number> } {
    return this.#lanes.getOrInsertComputed(job, () => ({ due: new Set(), running: new Set() }));
  }
}
