/** Runs jobs one after another on the main thread, and interrupts long ones, so that the program keeps serving. */

/** A job may be interrupted wherever it yields. */
export type SlicedJob = Generator<void, void, void>;

/** How long jobs may run in one tick of the event loop, from their first yield on. */
const sliceMs = 5;

export class SlicedQueue {
  readonly #jobs: SlicedJob[] = [];
  #sliceEndsAt: number | undefined;

  /**
   * Runs the job at once if no other job is waiting. An error of the job propagates, but does not stop the other jobs.
   */
  add(job: SlicedJob): void {
    if (this.#jobs.push(job) === 1) this.#run();
  }

  /** As {@link add}, for a job that has a result. Its error rejects the promise. */
  resultOf<T>(job: Generator<void, T, void>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.add(settling(job, resolve, reject));
    });
  }

  #run(): void {
    for (let job = this.#jobs[0]; job !== undefined; job = this.#jobs[0]) {
      try {
        if (job.next().done === true) this.#jobs.shift();
        else if (performance.now() > this.#beginSlice()) return;
      } catch (error) {
        this.#jobs.shift();
        this.#beginSlice();
        throw error;
      }
    }
  }

  /** Schedules the remaining jobs for the next tick. Returns the time at which the current slice ends. */
  #beginSlice(): number {
    if (this.#sliceEndsAt !== undefined) return this.#sliceEndsAt;
    setImmediate(() => {
      this.#sliceEndsAt = undefined;
      this.#run();
    });
    this.#sliceEndsAt = performance.now() + sliceMs;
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
