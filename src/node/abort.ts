/** Checks and follows the `signal` option of the calls that wait. */

import { optionError } from '../options/option-error.ts';
import { untilAborted } from '../system/tasks/until-aborted.ts';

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
  if (!isSignal(signal)) throw notASignal(signal);
  signal.throwIfAborted();
}

/** Waits for `promise`, but rejects as soon as `signal` is aborted. The underlying operation is not cancelled. */
export function abortable<T>(promise: Promise<T>, signal?: AbortSignal): Promise<T> {
  if (!signal) return promise;
  if (isSignal(signal)) return untilAborted(promise, signal);
  // Nobody waits for `promise` any longer, so its rejection would be unhandled.
  promise.catch(() => undefined);
  return Promise.reject(notASignal(signal));
}

function isSignal(signal: AbortSignal): boolean {
  return typeof signal.throwIfAborted === 'function';
}

function notASignal(value: unknown): Error {
  return optionError('signal', value, 'Give the signal of an AbortController.');
}
