/** The defaults that the machines share with the options. They stand here, so that reading options loads no XState. */

import type { CheckStatus } from '../model/services/service.ts';

/** Settings common to all kinds of checks. */
export interface CheckTiming {
  /** The time between the starts of two consecutive runs. */
  readonly intervalMs: number;
  /** Maximum duration of a run. A run that takes longer is aborted and counts as critical. */
  readonly timeoutMs: number;
  /** Maximum random shift of each run's start, as a fraction (0 to 1) of the interval. */
  readonly jitter: number;
  /** The number of consecutive successful runs after which a critical check recovers. */
  readonly rise: number;
  /** The number of consecutive failed runs after which a check becomes critical. */
  readonly fall: number;
  /** The number of consecutive failed runs after which a passing check becomes `warning`. Default: never. */
  readonly fallToWarning?: number;
  /** The status until the first run has ended. The first result applies at once, regardless of `rise` and `fall`. */
  readonly initialStatus: CheckStatus;
  /** How long this check can stay critical before the service is deregistered. `undefined` means no limit. */
  readonly deregisterCriticalAfterMs: number | undefined;
}

/** The default options of health checks. TTL, alias and event-loop checks override some of them. */
export const checkDefaults: CheckTiming = Object.freeze({
  intervalMs: 10_000,
  timeoutMs: 5_000,
  jitter: 0.1,
  rise: 2,
  fall: 3,
  initialStatus: 'critical',
  deregisterCriticalAfterMs: undefined,
});

/** The defaults of TTL and alias checks. A single report, or a single expired TTL, is enough to change the status. */
export const ttlDefaults = Object.freeze({ rise: 1, fall: 1 });

export const freezeDefaults = { freezeShare: 0.5, freezeWindowMs: 10_000, freezeMsMax: 60_000 };

/** The default limits and delays for restarting an engine after a crash. */
export const supervisionDefaults = {
  restartsMax: 5,
  windowMs: 60_000,
  backoffMsMin: 50,
  backoffMsMax: 5_000,
};
