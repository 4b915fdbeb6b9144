/**
 * Passes deadlines from one service to the next, so that no service keeps working for a caller that has given up. A
 * request carries the remaining time instead of a timestamp, because the clocks of machines differ.
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import { EventEmitter } from 'node:events';

import { FolkmootError } from '../../model/error.ts';
import { optionError } from '../../options/option-error.ts';
import { timerMsMax } from '../../utils/timer.ts';

/** The header that tells a server how many milliseconds are left. Envoy uses the same header. */
export const deadlineHeader = 'x-envoy-expected-rq-timeout-ms';

/** An incoming request from `node:http`, a framework or `fetch`, or an incoming call from grpc-js. */
export type ServedRequest =
  | { readonly headers: Headers | Readonly<Record<string, string | readonly string[] | undefined>> }
  | { getDeadline(): Date | number };

/** Holds the current deadline. `AsyncLocalStorage` has no runtime cost until the first deadline is set. */
const storage = new AsyncLocalStorage<Deadline | undefined>();

/** The deadline of each incoming request whose events run with that deadline, and of its response. */
const deadlines = new WeakMap<object, Deadline>();

export class Deadline {
  readonly #timeoutMs: number;
  readonly #at: number;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
    this.#at = performance.now() + timeoutMs;
  }

  /** The remaining time in whole milliseconds, or 0 if the deadline has passed. */
  get leftMs(): number {
    return Math.max(0, Math.ceil(this.#at - performance.now()));
  }

  /** The value of {@link deadlineHeader}. It is never 0, because Envoy reads 0 as "no deadline". */
  get headerValue(): string {
    return String(Math.max(1, this.leftMs));
  }

  /** Creates the error for a request that has missed the deadline. `host` is the request's host name. */
  error(host: string): FolkmootError {
    const timeoutMs = this.#timeoutMs;
    const message = `The deadline of ${timeoutMs} ms has passed before ${host} had answered. See why it is slow, or allow more time.`;
    return new FolkmootError('ERR_TIMEOUT', message, { timeoutMs });
  }
}

/**
 * Runs `work` with a deadline `timeoutMs` from now. Whenever `work` sends a request to a service, the deadline applies
 * to that request, even after an `await`. If deadlines are nested, the earlier deadline applies.
 *
 * @throws FolkmootError `ERR_OPTION` if `timeoutMs` is not a number.
 * @example
 * ```ts
 * import { fetch } from 'undici';
 *
 * const dispatcher = registryDispatcher(registry);
 * await withDeadline(2_000, () => fetch('http://web.service.folkmoot/', { dispatcher }));
 * ```
 */
export function withDeadline<T>(timeoutMs: number, work: () => T): T {
  if (typeof timeoutMs !== 'number' || Number.isNaN(timeoutMs)) {
    throw optionError('timeoutMs', timeoutMs, 'Give a number of milliseconds.');
  }
  if (timeoutMs > timerMsMax || timeoutMs >= timeLeftMs()) return work();
  return storage.run(new Deadline(Math.max(0, timeoutMs)), work);
}

/**
 * Runs `work` with the deadline of an incoming request, if the request has one. The deadline also holds in the
 * listeners of the request's events, such as `data` and `end`. See {@link withDeadline}.
 */
export function withDeadlineOf<T>(request: ServedRequest, work: () => T): T {
  // The header has the time that was left when the request arrived, so a later call must not read it again.
  const known = deadlines.get(request);
  if (known !== undefined) return storage.run(known, work);
  return withoutDeadline(() =>
    withDeadline(timeoutMsOf(request), () => {
      keepDeadlineIn(request);
      return work();
    }),
  );
}

/**
 * Makes the listeners of `emitter` run with the current deadline. Node.js emits the events of a request in the async
 * context of its connection, which has no deadline. Does nothing if the value is not an event emitter.
 */
export function keepDeadlineIn(emitter: unknown): void {
  const deadline = storage.getStore();
  if (deadline === undefined || !(emitter instanceof EventEmitter) || deadlines.has(emitter))
    return;
  deadlines.set(emitter, deadline);
  const emit = emitter.emit.bind(emitter);
  emitter.emit = (...args) => storage.run(deadline, emit, ...args);
}

/** Runs `work` without a deadline. Use it for work that continues after the response is sent. */
export function withoutDeadline<T>(work: () => T): T {
  // Most requests have no deadline, and V8 can inline only a direct call.
  return storage.getStore() === undefined ? work() : storage.run(undefined, work);
}

/** Returns the milliseconds until the current deadline: 0 if it has passed, and `Infinity` if there is none. */
export function timeLeftMs(): number {
  return storage.getStore()?.leftMs ?? Infinity;
}

export function currentDeadline(): Deadline | undefined {
  return storage.getStore();
}

function timeoutMsOf(request: ServedRequest): number {
  if ('getDeadline' in request) return Number(request.getDeadline()) - Date.now();
  const { headers } = request;
  const value = isFetchHeaders(headers) ? headers.get(deadlineHeader) : headers[deadlineHeader];
  return typeof value === 'string' && /^[1-9]\d*$/.test(value) ? Number(value) : Infinity;
}

function isFetchHeaders(headers: object): headers is Headers {
  return 'get' in headers && typeof headers.get === 'function';
}
