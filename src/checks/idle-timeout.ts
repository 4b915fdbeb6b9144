/**
 * The timeout of a check that waits in the same queue as the requests of this process. While the main thread is
 * saturated with requests, a late answer says nothing about its health. All instances would be late together, and
 * taking them out would turn overload into an outage.
 */

import type { CheckOutcome } from '../machines/check-machine.ts';
import { ownCheckHeader } from '../model/checks/check-kinds.ts';
import { isSaturated } from '../system/time/heartbeat.ts';
import type { Workload } from '../system/time/heartbeat.ts';
import type { CheckProbe } from './check-spec.ts';
import type { TimerFunctions } from './host-clock.ts';

/**
 * For how long overload can explain that a check gets no answer. The remainder of five minutes is for the runs that
 * `fall` still needs, and for the news to spread.
 */
export const overloadMsMax = 240_000;

export interface IdleTimeout {
  readonly timeoutMs: number;
  /** The timeout is not extended beyond this time. */
  readonly extendedMsMax: number;
  readonly clock: TimerFunctions;
  /** Returns the main thread's work so far. Without it, the timeout is never extended. */
  readonly workload: (() => Workload) | undefined;
}

/** Whether the main thread answers the check: it is a function, or a request to the instance at `port`. */
export function needsMainThread(probe: CheckProbe, port: number): boolean {
  if (probe.kind === 'function') return true;
  if (probe.kind === 'grpc') return probe.port === port;
  if (probe.kind !== 'http') return false;
  const url = new URL(probe.url);
  const defaultPort = url.protocol === 'https:' ? 443 : 80;
  return ownCheckHeader in probe.headers || Number(url.port || defaultPort) === port;
}

/** Calls `onLate` after the first `timeoutMs` in which the main thread was not saturated. Returns how to cancel. */
export function afterIdleTimeout(timeout: IdleTimeout, onLate: () => void): () => void {
  const { timeoutMs, extendedMsMax, clock, workload } = timeout;
  let timer: unknown;
  const wait = (before: Workload | undefined, totalMs: number): void => {
    timer = clock.setTimeout(() => {
      const now = workload?.();
      const isBusy =
        before !== undefined && now !== undefined && isSaturated(before, now, timeoutMs);
      const extendedMs = totalMs + timeoutMs;
      if (extendedMs <= extendedMsMax && isBusy) wait(now, extendedMs);
      else onLate();
    }, timeoutMs);
  };
  wait(workload?.(), timeoutMs);
  return () => clock.clearTimeout(timer);
}

/** Starts a run, and aborts it at the timeout. A script then gives its output to `aborted` at once. */
export function runWithIdleTimeout(
  run: (signal: AbortSignal, aborted: (printed: string) => void) => Promise<CheckOutcome>,
  signal: AbortSignal,
  timeout: IdleTimeout,
): Promise<CheckOutcome> {
  const late = new AbortController();
  let printed = '';
  return new Promise((resolve, reject) => {
    const cancel = afterIdleTimeout(timeout, () => {
      late.abort();
      resolve({
        status: 'critical',
        output: `timed out: not done within ${timeout.timeoutMs} ms`,
        timeout: { printed },
      });
    });
    const abort = (): void => late.abort(signal.reason);
    signal.addEventListener('abort', abort, { once: true });
    // Never rejects: the error goes to the outer promise.
    void run(late.signal, (text) => void (printed = text))
      .then(resolve, reject)
      .finally(() => {
        cancel();
        signal.removeEventListener('abort', abort);
      });
  });
}
