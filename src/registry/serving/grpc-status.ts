/** The status that gRPC's health service reports for one served service. */

import { setTimeout as pause } from 'node:timers/promises';

import { steadyNow } from '../../system/built-ins/modules.ts';
import { checkDefaults } from '../../options/machine-defaults.ts';
import { within } from '../../system/time/within.ts';
import type { ServeOptions } from './serve-options.ts';
import type { ServedService } from './served-service.ts';

/** Maximum time that a `Check` call waits for the first results of a new instance's checks. */
const startWaitMsMax = 500;
const lookEveryMs = 5;

export class GrpcStatus {
  readonly served: ServedService;
  /** The name of the built-in check, unless that is turned off. */
  readonly #checkName: string | undefined;
  readonly #timeoutMs: number;
  /** The latest result of `health`. While there is none, the built-in check stands in for it. */
  #isWell: boolean | undefined;
  #asked = 0;
  #answered = 0;
  #hasStarted = false;

  constructor(served: ServedService, check: ServeOptions['check']) {
    const { name = 'health', intervalMs = Infinity, timeoutMs } = check || {};
    this.served = served;
    this.#checkName = check === false ? undefined : name;
    this.#timeoutMs = timeoutMs ?? Math.min(checkDefaults.timeoutMs, intervalMs);
  }

  /**
   * `isOwnCheck` means that a gRPC check of Folkmoot asks. The instance's gRPC checks then do not count, or one that
   * asks its own server could never pass.
   */
  isServing(isOwnCheck = false): boolean {
    const { status, registration } = this.served;
    if (this.#isWell === false) return false;
    if (status !== 'critical') return status === 'ready';
    const { checks, nodeHealth } = registration?.instance ?? {};
    const others = checks
      ?.filter(({ name }) => !(this.#isWell && name === this.#checkName))
      .filter(({ kind }) => !(isOwnCheck && kind === 'grpc'));
    return nodeHealth !== 'critical' && others?.every((one) => one.status !== 'critical') === true;
  }

  /** Calls `health`, and waits for it as long as the built-in check would. Never rejects. */
  async askHealth(): Promise<void> {
    if (this.served.isDraining) return;
    const number = (this.#asked += 1);
    // The built-in check judges a late call better, because its timeout waits while the server is saturated.
    let isWell = this.#checkName === undefined ? false : undefined;
    const asked = this.served
      .health({ isOwnCheck: true })
      .then(({ code }) => (isWell = code !== 503));
    await within(this.#timeoutMs, asked);
    if (isWell === undefined && this.#isWell === false) {
      // A call that hangs is no recovery, so the failure stands until a call succeeds.
      void asked.then((hasPassed) => this.#record(number, hasPassed ? undefined : false)); // Never rejects.
    } else this.#record(number, isWell);
  }

  #record(number: number, isWell: boolean | undefined): void {
    if (number > this.#answered) [this.#answered, this.#isWell] = [number, isWell];
  }

  /** Called before a `Check` call is answered. Never rejects. */
  async started(isOwnCheck: boolean): Promise<void> {
    // Checks are critical until their first result, which comes a moment after `serve` has resolved.
    const endsAt = steadyNow() + startWaitMsMax;
    while (this.#isStarting(isOwnCheck) && steadyNow() < endsAt) await pause(lookEveryMs);
    this.#hasStarted ||= !isOwnCheck && this.#isWell !== false;
  }

  #isStarting(isOwnCheck: boolean): boolean {
    if (this.#hasStarted || this.#isWell === false) return false;
    return this.served.mode === 'serving' && !this.isServing(isOwnCheck);
  }
}
