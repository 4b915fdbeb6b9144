/**
 * Delays a node's events while its first attempt to join is under way. Until then the node does not know the event
 * clock of its cluster, so it cannot give an event a Lamport time that all members will accept. The delay is short and
 * fails no call, because the seeds may never answer.
 */

import type { Observable } from 'rxjs';

import { Deferred } from '../../utils/deferred.ts';

/** Maximum delay of an event. It covers a join whose first SYN is lost, which TCP repeats after one second. */
const delayMsMax = 1_500;

/** This many events end the delay. They reach the engine together, so they must not fill its queue of commands. */
const eventsDelayedMax = 512;

export class FirstJoin {
  #attempt: Deferred | undefined;
  /** `undefined` while events are not delayed. */
  #delayed: (() => Promise<unknown>)[] | undefined;
  /** Set from the first event until the attempt ends. */
  #timer: NodeJS.Timeout | undefined;
  #endTimer: NodeJS.Timeout | undefined;
  #hasCalledJoin = false;

  get isUnderWay(): boolean {
    return this.#attempt !== undefined;
  }

  get isDelaying(): boolean {
    return this.#delayed !== undefined;
  }

  /** Resolves when the attempt ends. `undefined` if no event depends on it. */
  get drained(): Promise<void> | undefined {
    return this.#timer === undefined ? undefined : this.#attempt?.promise;
  }

  begin(): void {
    if (this.isUnderWay) return;
    this.#attempt = new Deferred();
    this.#delayed = [];
  }

  end(): void {
    this.#attempt?.resolve();
    this.#attempt = undefined;
    clearTimeout(this.#timer);
    clearTimeout(this.#endTimer);
    this.#timer = undefined;
    this.#endTimer = undefined;
    void this.flush();
  }

  /** Ends the attempt after `ms` if events wait for it, and otherwise at once. The maximum delay still applies. */
  endAfter(ms: number): void {
    if ((this.#delayed?.length ?? 0) === 0) this.end();
    else this.#endTimer ??= setTimeout(() => this.end(), ms).unref();
  }

  /** Ends the delay, and sends the events. Resolves when the engine has answered. `undefined` if there are none. */
  flush(): Promise<unknown> | undefined {
    const sends = this.#delayed ?? [];
    this.#delayed = undefined;
    return sends.length === 0 ? undefined : Promise.allSettled(sends.map((send) => send()));
  }

  /**
   * Follows a call of `join` on a node that is alone. Only the first call delays events, so that a loop of retries does
   * not. Once a member has appeared, the other addresses get only `graceMs` to answer.
   */
  follow(joining: Promise<unknown>, status$: Observable<unknown>, graceMs: number): void {
    const isFirst = !this.#hasCalledJoin && !this.isUnderWay;
    this.#hasCalledJoin = true;
    if (isFirst) this.begin();
    let timer: NodeJS.Timeout | undefined;
    const subscription = status$.subscribe(() => {
      timer ??= setTimeout(() => this.end(), graceMs);
    });
    const settled = (): void => {
      subscription.unsubscribe();
      clearTimeout(timer);
      if (isFirst || timer !== undefined) this.end();
    };
    joining.then(settled, settled);
  }

  /** Calls `send` when the delay ends, before any later event can overtake it. `signal` ends the delay early. */
  delay<T>(send: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    if (this.#delayed === undefined) return send();
    const { promise, resolve, reject } = new Deferred<T>();
    const flush = (): void => void this.flush();
    this.#timer ??= setTimeout(flush, delayMsMax).unref();
    signal?.addEventListener('abort', flush);
    const count = this.#delayed.push(() => {
      signal?.removeEventListener('abort', flush);
      return send().then(resolve, reject);
    });
    if (count === eventsDelayedMax) flush();
    return promise;
  }
}
