/** Runs jobs in order. Long jobs are split into slices, so that the event loop stays responsive. */

import { inNextTurn } from './next-turn.ts';

/** A job for the queue, written as a generator. The queue can pause the job at each `yield`. */
export type SlicedJob = Generator<void, void, void>;

export class SlicedQueue {
  readonly #jobs: SlicedJob[] = [];
  readonly #sliceMs: number;
  readonly #now: () => number;
  #sliceEndsAt: number | undefined;

  /** Jobs may run for `sliceMs` in one event loop tick, measured from the first `yield` or from the end of a pause. */
  constructor(sliceMs = 5, now = (): number => performance.now()) {
    this.#sliceMs = sliceMs;
    this.#now = now;
  }

  /** The number of jobs that have not ended. */
  get size(): number {
    return this.#jobs.length;
  }

  /** Queues a job, and starts it if the queue was empty. An error in a job is rethrown, but later jobs still run. */
  add(job: SlicedJob): void {
    if (this.#jobs.push(job) === 1) this.#run();
  }

  /** Like {@link add}, but resolves with the job's result. If the job throws, the promise rejects. */
  resultOf<T>(job: Generator<void, T, void>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.add(settling(job, resolve, reject));
    });
  }

  #run(): void {
    for (let job = this.#jobs[0]; job !== undefined; job = this.#jobs[0]) {
      try {
        if (job.next().done === true) this.#jobs.shift();
        else if (this.#now() > this.#beginSlice()) return;
      } catch (error) {
        this.#jobs.shift();
        this.#beginSlice();
        throw error;
      }
    }
  }

  /** Returns the end time of the current slice. If no slice is active, starts a slice and schedules the next run. */
  #beginSlice(): number {
    if (this.#sliceEndsAt !== undefined) return this.#sliceEndsAt;
    inNextTurn(() => {
      this.#sliceEndsAt = undefined;
      if (this.#jobs.length > 0) this.#beginSlice();
      this.#run();
    });
    this.#sliceEndsAt = this.#now() + this.#sliceMs;
    return this.#sliceEndsAt;
  }
}

function* settling<T>(
  job: Generator<void, T, void>,
  resolve: (result: T) => void,
  reject: (error: unknown) => void,
): SlicedJob {
  try {
    resolve(yield* job);
  } catch (error) {
    reject(error);
  }
}
