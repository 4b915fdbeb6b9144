/** Stops a node gracefully: runs the `beforeLeave` tasks, such as closing servers, and then leaves the cluster. */

import type { FolkmootError } from '../model/error.ts';
import { refuseUnknownUnlessSignal } from '../options/known-options.ts';
import { parseInteger } from '../options/parse-option.ts';
import { timerMsMax } from '../utils/timer.ts';
import { abortable } from './abort.ts';
import type { NodeLogger } from './logger.ts';

/**
 * What a stop resolves to: an error if it has left data behind that no other server has, and otherwise nothing. The
 * `void` keeps the promise assignable to `Promise<void>`.
 */
export type StopResult = (FolkmootError & void) | undefined;

/** Makes an error the result of the stop, which goes on. */
export type FailStop = (error: FolkmootError) => void;

/** A task to run before the node leaves the cluster. The signal `deadline` is aborted when the task must stop. */
export type BeforeLeave = (deadline: AbortSignal, fail: FailStop) => Promise<void>;

/** The default `timeoutMs` of `stop`. It is below 30 s, because Kubernetes kills a terminating pod after 30 s. */
export const stopTimeoutMsDefault = 25_000;

/** Maximum time that `stop` reserves for leaving the cluster, in case the `beforeLeave` tasks are slow. */
const leaveReserveMsMax = 1_000;

/** Validates the options of `stop`, and returns the timeout. Throws `ERR_OPTION`. */
export function stopTimeoutOf(options: { readonly timeoutMs?: number | undefined }): number {
  refuseUnknownUnlessSignal('stop', options, ['timeoutMs']);
  const timeoutMs = options.timeoutMs ?? stopTimeoutMsDefault;
  return parseInteger('timeoutMs', timeoutMs, { min: 0, max: timerMsMax });
}

export interface StopSteps {
  readonly beforeLeave: Iterable<BeforeLeave>;
  readonly leave: () => Promise<unknown>;
  readonly log: NodeLogger;
}

/** Runs the `beforeLeave` tasks, then leaves the cluster. Resolves within `timeoutMs`, and never rejects. */
export async function windDown(steps: StopSteps, timeoutMs: number): Promise<StopResult> {
  let result: StopResult;
  const fail: FailStop = (error) => void (result ??= error as StopResult);
  const reserveMs = Math.min(leaveReserveMsMax, timeoutMs / 4);
  const [work, grace, all] = [new AbortController(), new AbortController(), new AbortController()];
  const timers = [
    setTimeout(() => work.abort(timeUp()), timeoutMs - reserveMs),
    // This timer gives the aborted `beforeLeave` tasks some extra time to close connections and deregister.
    setTimeout(() => grace.abort(timeUp()), timeoutMs - reserveMs / 2),
    setTimeout(() => all.abort(timeUp()), timeoutMs),
  ];
  const attempt = async (step: () => Promise<unknown>, text: string, signal: AbortSignal) => {
    try {
      await abortable(step(), signal);
    } catch (error) {
      steps.log.warn({ err: error }, text);
    }
  };
  const stopping = Array.from(steps.beforeLeave, (step) =>
    attempt(() => step(work.signal, fail), 'a service did not stop cleanly', grace.signal),
  );
  // Skip the `await` if there are no tasks, so that the node enters the state `leaving` before `stop` returns.
  if (stopping.length > 0) await Promise.all(stopping);
  await attempt(steps.leave, 'shutting down without having left', all.signal);
  for (const timer of timers) clearTimeout(timer);
  return result;
}

function timeUp(): DOMException {
  return new DOMException('The time for stopping is over.', 'TimeoutError');
}
