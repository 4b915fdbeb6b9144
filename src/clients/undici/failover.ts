/** Sends one request to a service instance, and fails over to another instance if the first is unreachable or slow. */

import type { Dispatcher } from 'undici';

import type { Chooser, FailedAttempt, Failure } from '../chooser.ts';
import { currentDeadline, restoreDeadline, withoutDeadline } from '../deadline.ts';
import type { Deadline } from '../deadline.ts';
import { isRead, scheduleHedges } from '../hedging.ts';
import type { TrialResult } from '../outlier-detector.ts';
import { requestInfo, requestOutcome } from '../request-operation.ts';
import type { Router } from '../router.ts';
import { unreachableError } from '../silence-watch.ts';
import { FolkmootError } from '../../model/error.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { beginOperation, runIn } from '../../system/operations.ts';
import type { ObservedOperation } from '../../system/operations.ts';
import { CurrentAttempt, LegacyAttempt } from './attempt-handlers.ts';
import type { Attempt, AttemptOwner } from './attempt.ts';
import { isBrokenConnection, isConnectError, isTimeout } from './connection-error.ts';
import { isLegacy } from './legacy-handlers.ts';
import { canMove, canSend, discard, replayable } from './replayable-body.ts';
import { RequestControl } from './request-control.ts';
import type { ResolvedServiceOptions } from './service-options.ts';
import type { InstanceOptions, ServiceOrigin } from './service-origin.ts';

type Handler = Dispatcher.DispatchHandler;
type Options = Dispatcher.DispatchOptions;

/** The idempotent HTTP methods (RFC 9110, 9.2.2), plus the read-only method QUERY. */
const idempotentMethods: ReadonlySet<string> = new Set([
  'DELETE',
  'GET',
  'HEAD',
  'OPTIONS',
  'PUT',
  'QUERY',
  'TRACE',
]);

/** Sends one attempt of a request to an instance. `options.origin` is the instance's address. */
export type Send = (
  options: InstanceOptions,
  handler: Handler,
  instance: ServiceInstance,
) => boolean;

/** The state that all requests of one dispatcher or interceptor share. */
export interface Client {
  readonly options: ResolvedServiceOptions;
  readonly router: Router;
  /** The number of requests in flight. */
  requests: number;
}

/** Manages all attempts of one request. The caller sees only the attempt that gets a response. */
export class Failover implements AttemptOwner {
  readonly handler: Handler;
  readonly control: RequestControl = new RequestControl(this);
  readonly body: unknown;
  readonly #client: Client;
  readonly #origin: ServiceOrigin;
  readonly #chooser: Chooser;
  readonly #options: Options;
  readonly #send: Send;
  /** The key for rendezvous hashing. */
  readonly #key: string | undefined;
  readonly #deadline: Deadline | undefined = currentDeadline();
  readonly #operation: ObservedOperation | undefined;
  readonly #failures: FailedAttempt[] = [];
  /** The attempts of this request. Attempts run concurrently only while a hedged request waits for its response. */
  readonly #attempts: Attempt[] = [];
  #stopHedging: (() => void) | undefined;
  #deadlineTimer: NodeJS.Timeout | undefined;
  /** Cancels the wait for an instance. Set only if the request had to wait. */
  #waiting: AbortController | undefined;
  #answered: Attempt | undefined;
  #status: number | undefined;
  /** Whether the request no longer counts as in flight. */
  #isOver = false;
  /** Whether the caller has been told that the request has ended. */
  #isNotified = false;

  constructor(
    client: Client,
    origin: ServiceOrigin,
    send: Send,
    options: Options,
    handler: Handler,
  ) {
    this.handler = handler;
    this.body = replayable(options.body, client.options.replayBytesMax);
    this.#client = client;
    this.#origin = origin;
    this.#chooser = origin.chooser;
    this.#options = options;
    this.#send = send;
    this.#key = origin.keyOf(options);
    this.#operation = beginOperation(() => requestInfo(options.method, origin.chooser.target));
  }

  /** Starts the request. Returns `false` if the caller should wait for `drain` before it sends more requests. */
  start(): boolean {
    const { handler, control } = this;
    const max = this.#client.options.requestsMax;
    this.#client.requests += 1;
    this.#chooser.budget?.begin();
    try {
      if (this.#client.requests > max) throw overloadError(max);
      // Let the caller abort the request from here on, even before the request has an instance or a connection.
      if (isLegacy(handler)) handler.onConnect?.((reason) => control.abort(reason));
      else handler.onRequestStart?.(control, {});
      if (!this.#isNotified) this.#watchDeadline();
      if (this.#isNotified) return true;
      const instance = this.#chooser.first(this.#key);
      if (instance !== undefined) return this.#sendFirst(instance);
      // `#sendLater` never rejects.
      void this.#sendLater();
    } catch (error) {
      this.#fail(error);
    }
    return true;
  }

  aborted(reason: Error): void {
    if (this.#answered === undefined) this.#fail(reason);
  }

  answered(attempt: Attempt, status: number): boolean {
    if (status >= 500 && this.#hasOther(attempt)) {
      this.#abandon(attempt, 'failure', new Error('Another instance may still succeed.'));
      return false;
    }
    // A status below 200, such as 103, is informational. The final response is still to come.
    if (status >= 200) this.#commit(attempt, status >= 500 ? 'failure' : 'success');
    else this.control.attempt = attempt.controller;
    this.#status = status;
    return true;
  }

  upgraded(attempt: Attempt): void {
    this.#commit(attempt, 'success');
    this.#end();
    this.#isNotified = true;
  }

  ended(forward: () => void): void {
    this.#end();
    // Set `#isNotified` only after `forward` has run. If the caller's handler throws, `#fail` must still notify that
    // handler. Undici's retry handler throws on purpose, to restart a request.
    this.notify(forward);
    this.#isNotified = true;
  }

  failed(attempt: Attempt, error: Error): void {
    const failure = this.#failureOf(attempt, error);
    const hasOther = this.#hasOther(attempt);
    this.#abandon(attempt, failure === undefined ? resultOf(error) : 'failure', error);
    if (failure !== undefined) this.#failures.push({ instance: attempt.instance, failure, error });
    if (failure === 'refused') this.#client.router.ejections.add(attempt.instance);
    if (hasOther) return;
    if (failure !== undefined && this.#mayRetry(failure)) this.#retry();
    else this.#fail(error);
  }

  /**
   * Called when the instance's node does not answer pings. Moves the request to another instance, if that is safe. A
   * non-idempotent request is never moved after it was sent, even with `retryNonIdempotent`. The first instance might
   * just be paused, and both instances could then process the request.
   */
  unreachable(attempt: Attempt): void {
    if (!canMove(this.body) || (attempt.isSent && !this.#isIdempotent)) return;
    const { instance } = attempt;
    try {
      const other = this.#chooser.instead(instance, this.#failures, this.#key);
      if (other === undefined) return;
      const error = unreachableError(instance);
      this.#abandon(attempt, 'failure', error);
      this.#failures.push({ instance, failure: 'broken', error });
      this.#sendTo(other);
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Runs `forward` with the request's deadline, so that the caller's retries and redirects inherit the deadline. */
  notify<T>(forward: () => T): T {
    return restoreDeadline(this.#deadline, forward);
  }

  get #isIdempotent(): boolean {
    return this.#options.idempotent ?? idempotentMethods.has(this.#options.method);
  }

  #hasOther(attempt: Attempt): boolean {
    return this.#attempts.some((other) => other !== attempt && other.isRunning);
  }

  /** Returns how an attempt failed. Returns `undefined` if the request must not be retried. */
  #failureOf({ isSent, lostError }: Attempt, error: Error): Failure | undefined {
    if (this.control.aborted || this.#answered !== undefined) return undefined;
    if (!isSent) return lostError !== undefined || isConnectError(error) ? 'refused' : undefined;
    return lostError !== undefined || isBrokenConnection(error) ? 'broken' : undefined;
  }

  #mayRetry(failure: Failure): boolean {
    if (!canSend(this.body)) return false;
    return failure === 'refused' || this.#client.options.retryNonIdempotent || this.#isIdempotent;
  }

  #watchDeadline(): void {
    const deadline = this.#deadline;
    if (deadline === undefined) return;
    const expire = (): void => this.control.abort(deadline.error(this.#chooser.target.host));
    if (deadline.leftMs === 0) expire();
    else this.#deadlineTimer = setTimeout(expire, deadline.leftMs);
  }

  async #sendLater(): Promise<void> {
    this.#waiting = new AbortController();
    try {
      await this.#chooser.wait(this.#waiting.signal);
      if (this.#isNotified) return;
      // The wait is over, but the instance may already be gone again. In that case, fail instead of waiting again.
      const instance = this.#chooser.first(this.#key);
      if (instance === undefined) throw this.#chooser.noInstance([]);
      this.#sendFirst(instance);
    } catch (error) {
      this.#fail(error);
    }
  }

  #sendFirst(instance: ServiceInstance): boolean {
    const { hedging } = this.#client.options;
    if (hedging !== undefined && mayHedge(this.#options)) {
      this.#stopHedging = scheduleHedges(hedging, () => this.#hedge());
    }
    return this.#sendTo(instance);
  }

  #retry(): void {
    const failures = this.#failures;
    try {
      const instance = this.#chooser.retry(failures, this.#key);
      const isUnsent = failures.every(({ failure }) => failure === 'refused');
      if (instance !== undefined) this.#sendTo(instance);
      else this.#fail(isUnsent ? this.#chooser.noInstance(failures) : failures.at(-1)?.error);
    } catch (error) {
      this.#fail(error);
    }
  }

  #hedge(): void {
    try {
      const asked = this.#attempts.map(({ instance }) => instance);
      const instance = this.#chooser.beside(asked, this.#key);
      if (instance !== undefined) this.#sendTo(instance);
    } catch {
      // Ignore the error: it means that the dispatcher is closing. The attempts already in flight continue.
    }
  }

  #sendTo(instance: ServiceInstance): boolean {
    const options = this.#origin.optionsFor(instance, this.#options, this.body, this.#deadline);
    const trial = this.#chooser.standing.begin(instance);
    const attempt = isLegacy(this.handler)
      ? new LegacyAttempt(this, instance, trial)
      : new CurrentAttempt(this, instance, trial);
    this.#attempts.push(attempt);
    this.#client.router.silences.add(attempt);
    try {
      // Send without the deadline. Otherwise a new connection would inherit the deadline through its async context,
      // and would apply the deadline to later requests.
      return withoutDeadline(() =>
        runIn(this.#operation, () => this.#send(options, attempt, instance)),
      );
    } catch (error) {
      this.#abandon(attempt, 'unknown', asError(error));
      throw error;
    }
  }

  /** Chooses this attempt as the one whose response goes to the caller, and aborts all other attempts. */
  #commit(attempt: Attempt, result: TrialResult): void {
    this.#stopHedging?.();
    for (const other of this.#attempts) {
      if (other !== attempt)
        this.#abandon(other, 'unknown', new Error('Another instance has answered.'));
    }
    attempt.trial?.end(result);
    this.#client.router.ejections.delete(attempt.instance);
    this.#answered = attempt;
    this.control.attempt = attempt.controller;
  }

  #fail(error: unknown): void {
    if (this.#isNotified) return;
    this.#isNotified = true;
    const { handler, control } = this;
    const reason = asError(error);
    for (const attempt of this.#attempts) this.#abandon(attempt, resultOf(reason), reason);
    this.#waiting?.abort(reason);
    this.#end(reason);
    this.notify(() =>
      isLegacy(handler) ? handler.onError?.(reason) : handler.onResponseError?.(control, reason),
    );
  }

  #abandon(attempt: Attempt, result: TrialResult, reason: Error): void {
    if (!attempt.isRunning) return;
    this.#client.router.silences.delete(attempt);
    this.control.attempt = undefined;
    attempt.abandon(result, reason);
  }

  #end(error?: Error): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#stopHedging?.();
    clearTimeout(this.#deadlineTimer);
    this.#client.requests -= 1;
    this.#chooser.budget?.end();
    if (this.#answered !== undefined) this.#client.router.silences.delete(this.#answered);
    discard(this.body);
    const peer = (this.#answered ?? this.#attempts.at(-1))?.instance;
    this.#operation?.end(requestOutcome({ error, status: this.#status, peer }));
  }
}

function mayHedge({ method, body, upgrade, idempotent }: Options): boolean {
  return isRead(method) && idempotent !== false && (body ?? upgrade ?? null) === null;
}

function overloadError(max: number): FolkmootError {
  const message = `${max} requests to services are already in flight. Send fewer requests, or raise requestsMax.`;
  return new FolkmootError('ERR_OVERLOAD', message, { limit: 'requestsMax', max });
}

function resultOf(error: Error): TrialResult {
  return isTimeout(error) ? 'failure' : 'unknown';
}

function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error), { cause: error });
}
