/**
 * Recognises the retries of undici's `retry` interceptor and `RetryAgent`. They reach the client as new requests, but
 * all attempts of one call have the same `RetryHandler`.
 */

import type { Dispatcher } from 'undici';

import { FolkmootError } from '../../model/error.ts';
import type { ServiceInstance } from '../../registry/api.ts';

type Dispatch = Dispatcher['dispatch'];
type Options = Dispatcher.DispatchOptions;

/** The earlier attempts of a call that undici may retry. */
export interface RetriedCall {
  readonly asked: ServiceInstance[];
  /** How the latest attempt ended: with an error or a status. `undefined` until an attempt has ended. */
  last: { readonly error: Error | undefined; readonly status: number | undefined } | undefined;
}

/** The call travels in the request's options, because each interceptor on the way may wrap the handler. */
const callKey = Symbol('retried call');
const calls = new WeakMap<object, RetriedCall>();

/** An interceptor that marks the requests of a `RetryHandler`. It must see the handler before anything wraps it. */
export function markRetries(dispatch: Dispatch): Dispatch {
  return (options, handler) => {
    // The class may come from another copy of undici, so `instanceof` would not do.
    const isRetrying = (handler as { retryOpts?: unknown } | null)?.retryOpts !== undefined;
    if (!isRetrying) return dispatch(options, handler);
    const call = calls.get(handler) ?? { asked: [], last: undefined };
    calls.set(handler, call);
    return dispatch({ ...options, [callKey]: call } as Options, handler);
  };
}

export function retriedCallOf(options: Options): RetriedCall | undefined {
  return (options as { [callKey]?: RetriedCall })[callKey];
}

/** Whether the next request of the call is a retry. After a redirect, it is not. */
export function isRetry({ last }: RetriedCall): boolean {
  return last !== undefined && (last.error !== undefined || (last.status ?? 0) >= 400);
}

/** Undici does not retry an error with this code, so the caller gets it at once. */
export function budgetError(host: string, { last }: RetriedCall): FolkmootError {
  const { error, status } = last ?? {};
  const outcome = error === undefined ? `got the status ${status}` : `failed (${error.message})`;
  const message = `A request to ${host} ${outcome}, and the retry budget allows no further retry now.`;
  const details = { limit: 'retryBudget', ...(status !== undefined && { statusCode: status }) };
  return new FolkmootError('ERR_OVERLOAD', message, details, { cause: error });
}
