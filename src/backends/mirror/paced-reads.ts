/** Reads a registry again after its changes, at a pace that follows from what a read costs. */

import { Observable } from 'rxjs';

/** The pause after a read, as a multiple of its duration. Reads thus take at most a tenth of the time. */
const pauseFactor = 9;

/** Limits how late a change is read while the machine or the agent is overloaded. */
const pauseMsMax = 5_000;

/**
 * Calls `read` after each signal, and emits its result unless that is `undefined`. Signals during a read or during the
 * pause after it lead to one further read. The duration of a read includes what the subscriber does with the result.
 */
export function pacedReads<T>(
  signal$: Observable<unknown>,
  read: () => T | Promise<T | undefined>,
): Observable<T> {
  return new Observable((subscriber) => {
    let isBusy = false;
    let isDue = false;
    let lastMs = 0;
    let pause: NodeJS.Timeout | undefined;
    const run = async (): Promise<void> => {
      isBusy = isDue;
      if (!isDue) return;
      isDue = false;
      const startedAt = performance.now();
      try {
        const result = await read();
        if (result !== undefined) subscriber.next(result);
      } catch (error) {
        subscriber.error(error);
      }
      const tookMs = performance.now() - startedAt;
      // One slow read shows a stall, and not the cost. So the quicker of the last two counts.
      const pauseMs = Math.min(pauseFactor * Math.min(tookMs, lastMs), pauseMsMax);
      lastMs = tookMs;
      if (!subscriber.closed) pause = setTimeout(() => void run(), pauseMs);
    };
    subscriber.add(() => clearTimeout(pause));
    return signal$.subscribe({
      next: () => {
        isDue = true;
        if (!isBusy) void run(); // Never rejects.
      },
      error: (error: unknown) => subscriber.error(error),
      complete: () => subscriber.complete(),
    });
  });
}
