/** Decides which instances a socket tries, and when it gives one up. */

import { nextTick } from '../../system/tasks/next-turn.ts';
import { FolkmootError } from '../../model/error.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import type { Upstream, FailedAttempt, FailureReason } from '../routing/upstream.ts';
import type { ResolvedClientOptions, ServiceReader } from '../client-options.ts';
import { startConnectTimer } from '../liveness/connect-timer.ts';
import { InFlight } from '../liveness/in-flight.ts';
import type { Router } from '../routing/router.ts';
import { meaningOf } from '../routing/service-host.ts';
import { unreachableError } from '../liveness/silence-watch.ts';

export interface Route {
  readonly registry: ServiceReader;
  readonly options: ResolvedClientOptions;
  readonly router: Router;
  readonly upstream: Upstream;
  /** The key for rendezvous hashing. */
  readonly key: string | undefined;
}

/** The socket that makes the attempts. */
export interface Caller {
  /** Whether the socket can give up its current attempt for another. */
  canMove(): boolean;
  /** Ends the current attempt, if there is one, and begins the next. */
  attempt(instance: ServiceInstance): void;
  fail(error: Error): void;
}

class Attempt extends InFlight {
  readonly received = 0;
  readonly sent = 0;
  readonly #dial: Dial;

  constructor(instance: ServiceInstance, dial: Dial) {
    super(instance);
    this.#dial = dial;
  }

  unreachable(): void {
    this.#dial.move({ error: unreachableError(this.instance), isSkipped: true });
  }

  lost(error: FolkmootError): void {
    this.#dial.failed(error);
  }
}

export class Dial {
  readonly #route: Route;
  readonly #caller: Caller;
  readonly #failures: FailedAttempt[] = [];
  /** The instances that were given up although they might still have accepted. */
  #slow: ServiceInstance[] = [];
  #attempt: Attempt | undefined;
  #stopTimer: (() => void) | undefined;
  #waiting: AbortController | undefined;
  #isOver = false;

  constructor(route: Route, caller: Caller) {
    this.#route = route;
    this.#caller = caller;
    // By the next tick, the program has put TLS on top of the socket, if it wants to.
    nextTick(() => this.#step(() => this.#begin()));
  }

  /** Whether a failure of the current attempt could lead to an attempt at another instance. */
  get hasAlternative(): boolean {
    const { registry, options, upstream } = this.#route;
    if (options.attemptsMax === 1) return false;
    const { service, tag } = meaningOf(upstream.target, registry);
    const selection = { ...options.selection, ...(tag !== undefined && { tag }) };
    return registry.resolve(service, selection).length > 1;
  }

  /** Ends the dial, and returns the instance that has accepted. */
  connected(): ServiceInstance | undefined {
    const instance = this.#attempt?.instance;
    if (instance !== undefined) this.#route.router.ejections.delete(instance);
    this.close();
    return instance;
  }

  failed(error: Error): void {
    this.#step(() => {
      const { upstream, key } = this.#route;
      this.#giveUp({ error });
      this.#slow = this.#slow.filter((instance) => upstream.offers(instance));
      const next = this.#caller.canMove()
        ? (upstream.retry(this.#failures, key) ?? this.#slow.shift())
        : undefined;
      if (next === undefined) throw upstream.unreached(this.#failures);
      this.#try(next);
    });
  }

  /** Gives up an attempt that has not failed, but only if another instance can be tried instead. */
  move(reason: FailureReason): void {
    this.#step(() => {
      const { upstream, key } = this.#route;
      const instance = this.#attempt?.instance;
      if (instance === undefined || !this.#caller.canMove()) return;
      const other = upstream.instead({ instance, ...reason }, this.#failures, key);
      if (other === undefined) return;
      this.#giveUp(reason);
      this.#slow.push(instance);
      this.#try(other);
    });
  }

  close(): void {
    this.#isOver = true;
    this.#waiting?.abort();
    this.#endAttempt();
  }

  #begin(): void {
    const { upstream, key } = this.#route;
    const instance = upstream.first(key);
    if (instance !== undefined) return this.#try(instance);
    if (this.#waiting !== undefined) throw upstream.noInstance([]);
    this.#waiting = new AbortController();
    upstream.wait(this.#waiting.signal).then(
      () => this.#step(() => this.#begin()),
      (error: Error) => this.#step(() => this.#caller.fail(error)),
    );
  }

  #try(instance: ServiceInstance): void {
    const attempt = new Attempt(instance, this);
    this.#attempt = attempt;
    this.#route.router.silences.add(attempt);
    const hasBetter = this.#route.upstream.watchForBetter(instance, this.#failures.length === 0);
    const { connectTimeoutMs: ms, isConnectTimeoutSet } = this.#route.options;
    const timedOut = (): void => {
      const error = new FolkmootError('ERR_TIMEOUT', `No connection within ${ms} ms.`);
      // A plain socket has no such timeout. So by default, the attempt keeps waiting while there is no other instance.
      if (!isConnectTimeoutSet) this.move({ error });
      if (attempt === this.#attempt && (isConnectTimeoutSet || hasBetter())) this.failed(error);
    };
    this.#stopTimer = startConnectTimer(ms, () => this.#step(timedOut));
    this.#caller.attempt(instance);
  }

  #giveUp(reason: FailureReason): void {
    const instance = this.#attempt?.instance;
    if (instance === undefined) return;
    this.#endAttempt();
    this.#route.router.ejections.add(instance);
    this.#failures.push({ instance, failure: 'refused', ...reason });
  }

  #endAttempt(): void {
    this.#stopTimer?.();
    if (this.#attempt !== undefined) this.#route.router.silences.delete(this.#attempt);
    this.#attempt = undefined;
  }

  #step(step: () => void): void {
    try {
      if (!this.#isOver) step();
    } catch (error) {
      this.#caller.fail(error as Error);
    }
  }
}
