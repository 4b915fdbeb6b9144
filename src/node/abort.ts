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
  // This comes first, so that a rejection of `promise` is handled even if `admitSignal` throws.
  const waiters = waitersOf(promise);
  admitSignal(signal);
  const waiter = new Deferred<T>();
  const onAbort = (): void => waiter.reject(signal.reason);
  waiters.add(waiter);
  signal.addEventListener('abort', onAbort, { once: true });
  try {
    return await waiter.promise;
  } finally {
    waiters.delete(waiter);
    signal.removeEventListener('abort', onAbort);
  }
}

/**
 * The waiters of each pending promise. A promise cannot drop a callback, so with `Promise.race` it would retain every
 * aborted wait. Here it gets one callback for all of them.
 */
const pending = new WeakMap<Promise<unknown>, unknown>();

function waitersOf<T>(promise: Promise<T>): Set<Deferred<T>> {
  const known = pending.get(promise) as Set<Deferred<T>> | undefined;
  if (known !== undefined) return known;
  const waiters = new Set<Deferred<T>>();
  pending.set(promise, waiters);
  const settle = (each: (waiter: Deferred<T>) => void): void => {
    pending.delete(promise);
    for (const waiter of waiters) each(waiter);
  };
  promise.then(
    (value) => settle(({ resolve }) => resolve(value)),
    (error: unknown) => settle(({ reject }) => reject(error)),
  );
  return waiters;
}
