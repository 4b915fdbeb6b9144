/** Limits how many tasks run at the same time. Further tasks wait in order of arrival. */

interface Waiter {
  readonly give: () => void;
}

export class Semaphore {
  readonly #max: number;
  readonly #onFull: ((waiting: number) => void) | undefined;
  #taken = 0;
  readonly #waiting = new Set<Waiter>();

  /** `onFull` is called whenever a caller would have to wait. It may throw to refuse that caller. */
  constructor(max: number, onFull?: (waiting: number) => void) {
    this.#max = max;
    this.#onFull = onFull;
  }

  /**
   * Waits for a slot, and resolves with an idempotent function that releases the slot. Rejects with the signal's
   * reason if the signal is aborted.
   */
  async take(signal?: AbortSignal): Promise<() => void> {
    signal?.throwIfAborted();
    if (this.#taken < this.#max) this.#taken += 1;
    else await this.#wait(signal);
    let isHeld = true;
    return () => {
      if (isHeld) this.#release();
      isHeld = false;
    };
  }

  /** Runs `task` in a slot. With one slot, tasks run one after the other, in the order of the calls. */
  async run<T>(task: () => Promise<T>): Promise<T> {
    const release = await this.take();
    try {
      return await task();
    } finally {
      release();
    }
  }

  #wait(signal: AbortSignal | undefined): Promise<void> {
    this.#onFull?.(this.#waiting.size);
    return new Promise((resolve, reject) => {
      const leave = (): void => {
        this.#waiting.delete(waiter);
        reject(signal?.reason as Error); // The caller's reason for aborting.
      };
      const waiter: Waiter = {
        give: () => {
          signal?.removeEventListener('abort', leave);
          resolve();
        },
      };
      signal?.addEventListener('abort', leave, { once: true });
      this.#waiting.add(waiter);
    });
  }

  /** Passes the slot to the caller that has waited longest. If no caller is waiting, frees the slot. */
  #release(): void {
    const [next] = this.#waiting;
    if (next === undefined) {
      this.#taken -= 1;
      return;
    }
    this.#waiting.delete(next);
    next.give();
  }
}
