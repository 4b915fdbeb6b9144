/** Limits how many checks start at once; the others wait in order of arrival. */

/** Maximum number of runs that start at once. Network, script and function checks each have this limit. */
export const checksRunningMax = 32;

/** A run gives up its slot after this time, so that hanging checks do not delay others. */
export const checkSlotMsMax = 20;

/** Maximum number of checks that wait for a slot; further ones become critical immediately. */
export const checksWaitingMax = 16_384;

interface Waiter {
  readonly give: () => void;
}

export class Semaphore {
  readonly #max: number;
  #taken = 0;
  readonly #waiting = new Set<Waiter>();

  constructor(max: number) {
    this.#max = max;
  }

  /**
   * Takes a slot. Resolves with a function that releases it (idempotent). Rejects with the signal's reason
   * once that is aborted, or if too many checks are waiting already.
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

  /** Passes the slot on to the check that has waited longest, or else frees it. */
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
