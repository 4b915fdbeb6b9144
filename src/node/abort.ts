/** Lets an `AbortSignal` abort the wait for a promise. */

import { Deferred } from '../model/deferred.ts';
import { optionError } from '../model/option-error.ts';

/** The options of calls that wait for something. */
export interface WaitOptions {
  /** Aborts the wait: the call rejects with the signal's reason. An operation that has started keeps running. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Validates a signal before a wait. If the signal is already aborted, the function throws `signal.reason`. As in
 * `fetch`, `null` means no signal.
 *
 * @throws FolkmootError `ERR_OPTION` if the value is not a signal.
 */
export function admitSignal(signal: AbortSignal | null | undefined): void {
  if (signal === undefined || signal === null) return;
  if (typeof signal.throwIfAborted !== 'function') {
    throw optionError('signal', signal, 'Give the signal of an AbortController.');
  }
  signal.throwIfAborted();
}

/** Waits for `promise`, but rejects as soon as `signal` is aborted. The underlying operation is not cancelled. */
export function abortable<T>(promise: Promise<T>, signal?: AbortSignal): Promise<T> {
  return signal ? untilAborted(promise, signal) : promise;
}

async function untilAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  // `admitSignal` might throw before `promise` is awaited. Prevent an unhandled rejection in that case.
  promise.catch(() => undefined);
  admitSignal(signal);
  const aborted = new Deferred<never>();
  const onAbort = (): void => aborted.reject(signal.reason);
  signal.addEventListener('abort', onAbort, { once: true });
  try {
    return await Promise.race([promise, aborted.promise]);
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
}
