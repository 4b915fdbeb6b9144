/** The status that gRPC's health service reports for one served service. */

import { setTimeout as pause } from 'node:timers/promises';

import type { ServedService } from './served-service.ts';

/** Maximum time that a `Check` call waits for the first results of a new instance's checks. */
const startWaitMsMax = 500;
const lookEveryMs = 5;

export class GrpcStatus {
  readonly served: ServedService;
  #hasStarted = false;

  constructor(served: ServedService) {
    this.served = served;
  }

  /**
   * `isOwnCheck` means that a gRPC check of Folkmoot asks. The instance's gRPC checks then do not count, or one that
   * asks its own server could never pass.
   */
  isServing(isOwnCheck = false): boolean {
    const { status, registration } = this.served;
    if (status !== 'critical' || !isOwnCheck) return status === 'ready';
    const { checks, nodeHealth } = registration?.instance ?? {};
    const others = checks?.filter(({ kind }) => kind !== 'grpc');
    return nodeHealth !== 'critical' && others?.every((one) => one.status !== 'critical') === true;
  }

  /** Called before a `Check` call is answered. Never rejects. */
  async started(isOwnCheck: boolean): Promise<void> {
    // Checks are critical until their first result, which comes a moment after `serve` has resolved.
    const endsAt = performance.now() + startWaitMsMax;
    while (this.#isStarting(isOwnCheck) && performance.now() < endsAt) await pause(lookEveryMs);
    this.#hasStarted ||= !isOwnCheck;
  }

  #isStarting(isOwnCheck: boolean): boolean {
    return !this.#hasStarted && this.served.mode === 'serving' && !this.isServing(isOwnCheck);
  }
}
