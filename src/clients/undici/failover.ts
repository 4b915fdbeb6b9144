/** One request to a service: sent to an instance, and to the next one if that cannot be reached or is slow. */

import type { Dispatcher } from 'undici';

import type { FailedAttempt, Chooser, Failure } from '../chooser.ts';
import { restoreDeadline } from '../deadline.ts';
import type { Deadline } from '../deadline.ts';
import { scheduleHedges } from '../hedging.ts';
import type { ResolvedHedging } from '../hedging.ts';
import type { TrialResult } from '../outlier-detector.ts';
import type { RetryBudget } from '../retry-budget.ts';
import type { ServiceHost } from '../service-host.ts';
import type { SilenceWatch } from '../silence-watch.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { Attempt } from './attempt.ts';
import type { AttemptOwner, Rest } from './attempt.ts';
import { isBrokenConnection, isConnectError, isTimeout } from './connection-error.ts';
import { canSend, discard } from './replayable-body.ts';
import { RequestControl } from './request-control.ts';

type Handler = Dispatcher.DispatchHandler;
type Options = Dispatcher.DispatchOptions;

/** The idempotent methods (RFC 9110, 9.2.2), and QUERY, which is safe. */
const idempotentMethods: ReadonlySet<string> = new Set([
  'DELETE',
  'GET',
  'HEAD',
  'OPTIONS',
  'PUT',
  'QUERY',
  'TRACE',
]);

export interface FailoverParts {
  readonly chooser: Chooser;
  readonly silences: SilenceWatch;
  readonly budget: RetryBudget;
  readonly target: ServiceHost;
  /** The key for rendezvous hashing. */
  readonly key: string | undefined;
  readonly options: Options;
  readonly retryNonIdempotent: boolean;
  /** `undefined`: only one attempt runs at a time. */
  readonly hedging: ResolvedHedging | undefined;
  readonly deadline: Deadline | undefined;
  /** Sends the request to this instance. */
  readonly send: (instance: ServiceInstance, options: Options, handler: Handler) => boolean;
  /** The handler of the caller. */
  readonly handler: Handler;
  /** Called once, when the request is over in whatever way. */
  readonly onEnd: (end: RequestEnd) => void;
}

export interface RequestEnd {
  /** Why it failed, if it did. */
  readonly error: Error | undefined;
  /** The status code of the response, if there was one. */
  readonly status: number | undefined;
  /** The instance that answered, or else the one that was asked last, if any. */
  readonly instance: ServiceInstance | undefined;
}

/** All attempts of one request. The caller sees only the attempt that is answered. */
export class Failover implements AttemptOwner {
  readonly #parts: FailoverParts;
  readonly #control: RequestControl;
  readonly #failures: FailedAttempt[] = [];
  readonly #givenUp = new AbortController();
  /** More than one only while a hedged request has no answer. */
  readonly #running = new Set<Attempt>();
  readonly #asked: ServiceInstance[] = [];
  #stopHedging: (() => void) | undefined;
  #deadlineTimer: NodeJS.Timeout | undefined;
  readonly #endRequest: () => void;
  #answered: Attempt | undefined;
  #status: number | undefined;
  /** Whether `onEnd` was called, so that the request no longer counts as running. */
  #isOver = false;
  /** Whether the caller has been notified of the end of the request. */
  #isNotified = false;

  constructor(parts: FailoverParts) {
    this.#parts = parts;
    this.#endRequest = parts.budget.begin(parts.target.host);
    this.#control = new RequestControl((reason) => {
      this.#givenUp.abort(reason);
      if (this.#answered === undefined) this.#fail(reason);
    });
  }

  /** Starts the request. `false`: the caller should wait for `drain` before it sends more requests. */
  start(): boolean {
    try {
      // Called at once, and only once, so that the caller can abort while we wait for an instance or fail over.
      this.#parts.handler.onRequestStart?.(this.#control, {});
    } catch (error) {
      this.#fail(error);
    }
    if (!this.#isNotified) this.#watchDeadline();
    return this.#isNotified || this.#try();
  }

  upgraded(attempt: Attempt, ...answer: Rest<'onRequestUpgrade'>): void {
    this.#commit(attempt, 'success');
    this.#end();
    this.#isNotified = true;
    this.#parts.handler.onRequestUpgrade?.(this.#control, ...answer);
  }

  answered(attempt: Attempt, ...answer: Rest<'onResponseStart'>): void {
    const [status] = answer;
    if (status >= 500 && this.#running.size > 1) {
      this.#letGo(attempt, 'failure', new Error('Another instance may still succeed.'));
      return;
    }
    // Informational responses, such as 103, precede the final one.
    if (status >= 200) this.#commit(attempt, status >= 500 ? 'failure' : 'success');
    else this.#control.attempt = attempt.controller;
    this.#status = status;
    this.#notify((handler) => handler.onResponseStart?.(this.#control, ...answer));
  }

  data(chunk: Buffer): void {
    this.#parts.handler.onResponseData?.(this.#control, chunk);
  }

  ended(trailers: Parameters<AttemptOwner['ended']>[0]): void {
    this.#end();
    // Handlers may throw here: undici's retry handler does so to start again. Undici then reports an error.
    this.#notify((handler) => handler.onResponseEnd?.(this.#control, trailers));
    this.#isNotified = true;
  }

  failed(attempt: Attempt, error: Error): void {
    const failure = this.#failureOf(attempt, error);
    if (failure === undefined) {
      if (this.#running.size > 1) this.#letGo(attempt, resultOf(error), error);
      else this.#fail(error);
      return;
    }
    this.#letGo(attempt, 'failure', error);
    const { instance } = attempt;
    this.#failures.push({ instance, failure, error });
    if (failure === 'refused') this.#parts.chooser.refused(instance);
    if (this.#running.size > 0) return;
    if (this.#isAgainAllowed(failure)) this.#try();
    else this.#fail(error);
  }

  /**
   * The kind of a failure; `undefined` if another instance would not help, or the caller has received a part
   * of the response.
   */
  #failureOf({ isSent, isLost }: Attempt, error: Error): Failure | undefined {
    if (this.#control.aborted || this.#answered !== undefined) return undefined;
    if (!isSent) return isLost || isConnectError(error) ? 'refused' : undefined;
    return isLost || isBrokenConnection(error) ? 'broken' : undefined;
  }

  #isAgainAllowed(failure: Failure): boolean {
    const { options, retryNonIdempotent } = this.#parts;
    if (!canSend(options.body)) return false;
    if (failure === 'refused') return true;
    return retryNonIdempotent || (options.idempotent ?? idempotentMethods.has(options.method));
  }

  #watchDeadline(): void {
    const { deadline, target } = this.#parts;
    if (deadline === undefined) return;
    const expire = (): void => this.#control.abort(deadline.error(target.host));
    if (deadline.leftMs === 0) expire();
    else this.#deadlineTimer = setTimeout(expire, deadline.leftMs);
  }

  #try(): boolean {
    const { chooser, target, key, budget, hedging } = this.#parts;
    try {
      const instance = chooser.next(target, this.#failures, key);
      const isFirst = this.#failures.length === 0;
      if (instance !== undefined && (isFirst || budget.retry(target.host))) {
        this.#stopHedging ??= hedging && scheduleHedges(hedging, () => this.#hedge());
        return this.#send(instance);
      }
      if (isFirst) this.#wait();
      else this.#fail(this.#lastError());
    } catch (error) {
      this.#fail(error);
    }
    return true;
  }

  #hedge(): void {
    const { chooser, target, key, budget } = this.#parts;
    try {
      const instance = chooser.beside(target, this.#asked, key);
      if (instance !== undefined && budget.retry(target.host)) this.#send(instance);
    } catch {
      // A dispatcher that is closing takes no further attempt. The earlier ones go on.
    }
  }

  #send(instance: ServiceInstance): boolean {
    const { chooser, target, options, send, silences } = this.#parts;
    const attempt = new Attempt(this, instance, options.body, chooser.begin(target, instance));
    this.#asked.push(instance);
    this.#running.add(attempt);
    silences.add(attempt);
    try {
      return send(instance, options, attempt);
    } catch (error) {
      this.#letGo(attempt, 'unknown', asError(error));
      throw error;
    }
  }

  #wait(): void {
    const { chooser, target } = this.#parts;
    chooser.wait(target, this.#givenUp.signal).then(
      () => {
        if (this.#isNotified) return;
        // The instance may have disappeared again meanwhile. The request then fails, and does not wait a second time.
        if (chooser.next(target, []) === undefined) this.#fail(chooser.noInstance(target, []));
        else this.#try();
      },
      (error: unknown) => {
        this.#fail(error);
      },
    );
  }

  /**
   * The error for the caller: that of the last attempt if anything was sent, else one that says that no
   * instance could be reached.
   */
  #lastError(): unknown {
    const { chooser, target } = this.#parts;
    const isUnsent = this.#failures.every(({ failure }) => failure === 'refused');
    return isUnsent ? chooser.noInstance(target, this.#failures) : this.#failures.at(-1)?.error;
  }

  /** Makes this attempt the one that the caller sees, and abandons the others. */
  #commit(attempt: Attempt, result: TrialResult): void {
    this.#stopHedging?.();
    for (const other of this.#running) {
      if (other !== attempt)
        this.#letGo(other, 'unknown', new Error('Another instance has answered.'));
    }
    attempt.trial?.end(result);
    this.#parts.chooser.answered(attempt.instance);
    this.#answered = attempt;
    this.#control.attempt = attempt.controller;
  }

  #fail(error: unknown): void {
    if (this.#isNotified) return;
    this.#isNotified = true;
    const reason = asError(error);
    for (const attempt of this.#running) this.#letGo(attempt, resultOf(reason), reason);
    this.#end(reason);
    this.#notify((handler) => handler.onResponseError?.(this.#control, reason));
  }

  #letGo(attempt: Attempt, result: TrialResult, reason: Error): void {
    this.#running.delete(attempt);
    this.#parts.silences.delete(attempt);
    this.#control.attempt = undefined;
    attempt.trial?.end(result);
    attempt.abandon(reason);
  }

  /** Restores the deadline, because undici's handlers for retries and redirects start their requests from here. */
  #notify(call: (handler: Handler) => void): void {
    const { deadline, handler } = this.#parts;
    restoreDeadline(deadline, () => call(handler));
  }

  #end(error?: Error): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#stopHedging?.();
    clearTimeout(this.#deadlineTimer);
    this.#endRequest();
    for (const attempt of this.#running) this.#parts.silences.delete(attempt);
    discard(this.#parts.options.body);
    const instance = this.#answered?.instance ?? this.#asked.at(-1);
    this.#parts.onEnd({ error, status: this.#status, instance });
  }
}

function resultOf(error: Error): TrialResult {
  return isTimeout(error) ? 'failure' : 'unknown';
}

function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error), { cause: error });
}
