/** Waits for a promise in a way that can be given up, and then leaves nothing behind. */

import { Deferred } from '../../utils/deferred.ts';

/** Waits for `promise`, but rejects with the signal's reason as soon as `signal` is aborted. */
export async function untilAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  // This comes first, so that a rejection of `promise` is handled even if the signal is already aborted.
  const waiters = waitersOf(promise);
  signal.throwIfAborted();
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

/** Like `Promise.race`, for a promise `lasting` that can lose many races. */
export async function raceLasting<T>(lasting: Promise<T>, brief: Promise<T>): Promise<T> {
  const waiters = waitersOf(lasting);
  const waiter = new Deferred<T>();
  waiters.add(waiter);
  brief.then(waiter.resolve, waiter.reject);
  try {
    return await waiter.promise;
  } finally {
    waiters.delete(waiter);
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
