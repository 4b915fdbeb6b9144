/** Limits how many checks start at the same time. Further checks wait in order of arrival. */

/** Maximum number of checks that start at the same time. Network, script and function checks each have this limit. */
export const checksRunningMax = 32;

/**
 * Maximum time for which a running check holds one of the `checksRunningMax` slots. After that time, the slot is free
 * for the next check. So a hanging check cannot block other checks.
 */
export const checkSlotMsMax = 20;

/** Maximum number of checks that wait for their turn to run. Any further check becomes critical immediately. */
export const checksWaitingMax = 16_384;

interface Waiter {
  readonly give: () => void;
}

export class Semaphore {
  readonly #max: number;
  readonly #onFull: (() => void) | undefined;
  #taken = 0;
  readonly #waiting = new Set<Waiter>();

  /** `onFull` is called whenever a check has to wait. */
  constructor(max: number, onFull?: () => void) {
    this.#max = max;
    this.#onFull = onFull;
  }

  /**
   * Waits for a slot, and resolves with an idempotent function that releases the slot. Rejects if too many checks are
   * already waiting. Rejects with the signal's reason if the signal is aborted.
   */
  async take(signal: AbortSignal): Promise<() => void> {
    signal.throwIfAborted();
    if (this.#taken < this.#max) this.#taken += 1;
    else await this.#wait(signal);
    let isHeld = true;
    return () => {
      if (isHeld) this.#release();
      isHeld = false;
    };
  }

  #wait(signal: AbortSignal): Promise<void> {
    this.#onFull?.();
    if (this.#waiting.size >= checksWaitingMax) {
      return Promise.reject(new Error(`more than ${checksWaitingMax} checks wait for a slot`));
    }
    return new Promise((resolve, reject) => {
      const leave = (): void => {
        this.#waiting.delete(waiter);
        reject(signal.reason as Error); // The caller's reason for aborting.
      };
      const waiter: Waiter = {
        give: () => {
          signal.removeEventListener('abort', leave);
          resolve();
        },
      };
      signal.addEventListener('abort', leave, { once: true });
      this.#waiting.add(waiter);
    });
  }

  /** Passes the slot to the check that has waited longest. If no check is waiting, frees the slot. */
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
