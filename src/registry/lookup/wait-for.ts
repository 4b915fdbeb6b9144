/** Waits for a condition that is checked whenever a stream emits. */

import type { Observable } from 'rxjs';
import { filter, map, take, throwIfEmpty } from 'rxjs';

import { Deferred } from '../../utils/deferred.ts';
import type { FolkmootError } from '../../model/error.ts';
import { abortable, admitSignal } from '../../node/abort.ts';

export interface WaitSource<T> {
  /** Emits when the condition may have become true. If this stream completes, the wait fails. */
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
  const { promise, resolve, reject } = new Deferred<T>();
  const subscription = changed$
    .pipe(
      map(attempt),
      filter((value) => value !== undefined),
      take(1),
      throwIfEmpty(ended),
    )
    .subscribe({ next: resolve, error: reject });
  try {
    return await abortable(promise, signal);
  } finally {
    subscription.unsubscribe();
  }
}
