/** The status that gRPC's health service reports for one served service. */

import { setTimeout as pause } from 'node:timers/promises';

import { judgeCall } from '../../model/check-result.ts';
import type { CheckJudgement } from '../../model/check-result.ts';
import { abortable } from '../../node/abort.ts';
import type { Health, HealthFunction } from './health.ts';
import type { ServedService } from './served-service.ts';

/** Maximum time that a `Check` call waits for `health`, or for the first results of a new instance's checks. */
const healthWaitMsMax = 500;

/** How long a failure that a `Check` call has seen counts, if `health` is not called again. */
const failureKeptMs = 15_000;

const lookEveryMs = 5;

/**
 * Shares the calls of a server's `health` function between its built-in check and `Check` calls. Release 0.4.0 promises
 * that a `Check` call shows a failure of `health` at once, before the instance turns critical.
 */
export class SharedHealth {
  readonly #health: HealthFunction | undefined;
  #running: Promise<CheckJudgement> | undefined;
  #failsUntil = -Infinity;

  constructor(health: HealthFunction | undefined) {
    this.#health = health;
  }

  /** Whether a `Check` call has seen `health` fail, and `health` has not passed since. */
  get isFailing(): boolean {
    return performance.now() < this.#failsUntil;
  }

  /** Calls `health`, unless a call is running. At the check's timeout, it abandons that call, which may never end. */
  readonly run = (signal: AbortSignal): Promise<Health> => {
    const running = this.#judged();
    return abortable(running, signal).finally(() => {
      if (this.#running === running) this.#running = undefined;
    });
  };

  async refresh(): Promise<void> {
    if (this.#health === undefined) return;
    const late = new AbortController();
    const timeout = pause(healthWaitMsMax, undefined, { signal: late.signal }).catch(
      () => undefined,
    );
    const result = await Promise.race([this.#judged(), timeout]);
    late.abort();
    if (result?.status === 'critical') this.#failsUntil = performance.now() + failureKeptMs;
  }

  #judged(): Promise<CheckJudgement> {
    if (this.#running !== undefined) return this.#running;
    const running = judgeCall(() => this.#health?.()).then((result) => {
      if (this.#running !== running) return result;
      this.#running = undefined;
      if (result.status !== 'critical') this.#failsUntil = -Infinity;
      else if (this.isFailing) this.#failsUntil = performance.now() + failureKeptMs;
      return result;
    });
    this.#running = running;
    return running;
  }
}

export class GrpcStatus {
  readonly served: ServedService;
  readonly #health: SharedHealth;
  #hasStarted = false;

  constructor(served: ServedService, health: SharedHealth) {
    this.served = served;
    this.#health = health;
  }

  /**
   * `isOwnCheck` means that a gRPC check of Folkmoot asks. The instance's gRPC checks then do not count, or one that
   * asks its own server could never pass.
   */
  isServing(isOwnCheck = false): boolean {
    const { status, registration } = this.served;
    if (this.#health.isFailing) return false;
    if (status !== 'critical' || !isOwnCheck) return status === 'ready';
    const { checks, nodeHealth } = registration?.instance ?? {};
    const others = checks?.filter(({ kind }) => kind !== 'grpc');
    return nodeHealth !== 'critical' && others?.every((one) => one.status !== 'critical') === true;
  }

  /** Called before a `Check` call is answered. Never rejects. */
  async refresh(isOwnCheck: boolean): Promise<void> {
    // Checks are critical until their first result, which comes a moment after `serve` has resolved.
    const endsAt = performance.now() + healthWaitMsMax;
    while (this.#isStarting(isOwnCheck) && performance.now() < endsAt) await pause(lookEveryMs);
    this.#hasStarted ||= !isOwnCheck;
    if (this.served.status === 'ready') await this.#health.refresh();
  }

  #isStarting(isOwnCheck: boolean): boolean {
    return !this.#hasStarted && this.served.mode === 'serving' && !this.isServing(isOwnCheck);
  }
}
