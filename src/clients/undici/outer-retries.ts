/**
 * Recognises the retries of undici's `retry` interceptor and `RetryAgent`. They reach the client as new requests, but
 * all attempts of one call have the same `RetryHandler`.
 */

import type { Dispatcher } from 'undici';

import { FolkmootError } from '../../model/error.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { addressOf } from '../routing/address-of.ts';
import type { Upstream } from '../routing/upstream.ts';
import { headerOf } from './request-headers.ts';

type Dispatch = Dispatcher['dispatch'];
type Options = Dispatcher.DispatchOptions;

/** The earlier attempts of a call that undici may retry. */
export interface RetriedCall {
  readonly asked: ServiceInstance[];
  /** The instance whose response has begun. A retry asks for the rest of that response. */
  source?: { readonly instance: ServiceInstance; readonly origin: string };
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

/**
 * Whether the request resumes a download that no other instance may finish, because its file may differ. With a strong
 * ETag, undici sends `If-Match`, and refuses the rest of another file itself.
 */
export function isPinned(call: RetriedCall | undefined, options: Options): boolean {
  return (
    sourceOf(call, options) !== undefined &&
    headerOf(options.headers, 'if-match')?.startsWith('"') !== true
  );
}

/** @throws FolkmootError `ERR_INSTANCE_LOST` if the call is pinned to an instance that is gone. */
export function instanceForCall(
  call: RetriedCall,
  options: Options,
  upstream: Upstream,
  key: string | undefined,
): ServiceInstance | undefined {
  const { asked, last } = call;
  const source = sourceOf(call, options);
  if (source === undefined) return isRetry(call) ? upstream.again(asked, key) : upstream.first(key);
  const mayMove = !isPinned(call, options);
  const wasSending = (last?.status ?? Infinity) < 400;
  if ((wasSending || !mayMove) && upstream.lists(source)) return source;
  if (mayMove) return upstream.again(asked, key);
  const { service, id, node } = source;
  const message = `A download from the instance ${id} of ${service} cannot be resumed, because that instance is gone. Start it again.`;
  const details = { service, id, node, address: addressOf(source) };
  throw new FolkmootError('ERR_INSTANCE_LOST', message, details, { cause: last?.error });
}

/** With redirects, the requests of one call can go to several services. */
function sourceOf(call: RetriedCall | undefined, { origin }: Options): ServiceInstance | undefined {
  return call?.source?.origin === String(origin) ? call.source.instance : undefined;
}

/** Undici does not retry an error with this code, so the caller gets it at once. */
export function budgetError(host: string, { last }: RetriedCall): FolkmootError {
  const { error, status } = last ?? {};
  const outcome = error === undefined ? `got the status ${status}` : `failed (${error.message})`;
  const message = `A request to ${host} ${outcome}, and the retry budget allows no further retry now.`;
  const details = { limit: 'retryBudget', ...(status !== undefined && { statusCode: status }) };
  return new FolkmootError('ERR_OVERLOAD', message, details, { cause: error });
}
