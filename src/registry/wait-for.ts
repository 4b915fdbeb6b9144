/** Waits for a condition that is checked whenever a stream emits. */

import type { Observable } from 'rxjs';

import type { FolkmootError } from '../model/error.ts';
import { admitSignal } from '../node/abort.ts';

export interface WaitSource<T> {
  /** Emits when the condition may have become true. If it completes, the wait fails. */
  readonly changed$: Observable<unknown>;
  /** Returns the awaited value, or `undefined` if it is not available yet. */
  attempt(this: void): T | undefined;
  /** Creates the error for a wait that ends because `changed$` has completed. */
  ended(this: void): FolkmootError;
}

export async function waitUntil<T>(
  { changed$, attempt, ended }: WaitSource<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  admitSignal(signal);
  const present = attempt();
  if (present !== undefined) return present;
  return new Promise<T>((resolve, reject) => {
    const onAbort = (): void => {
      subscription.unsubscribe();
      // oxlint-disable-next-line prefer-promise-reject-errors -- The reason is the caller's own.
      reject(signal?.reason);
    };
    const finish = (settle: () => void): void => {
      subscription.unsubscribe();
      signal?.removeEventListener('abort', onAbort);
      settle();
    };
    const subscription = changed$.subscribe({
      next: () => {
        const value = attempt();
        if (value === undefined) return;
        finish(() => {
          resolve(value);
        });
      },
      complete: () => {
        signal?.removeEventListener('abort', onAbort);
        reject(ended());
      },
    });
    signal?.addEventListener('abort', onAbort, { once: true });
  });
}
