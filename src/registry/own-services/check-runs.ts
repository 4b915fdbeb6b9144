/** Runs check functions on the main thread. The registrar requests each run. */

import { hostClock } from '../../checks/host-clock.ts';
import { afterIdleTimeout, overloadMsMax } from '../../checks/idle-timeout.ts';
import type { CheckRun, CheckRunResult } from '../../checks/registrar-protocol.ts';
import type { CheckOutcome } from '../../machines/check-machine.ts';
import { judgeCall } from '../../model/checks/check-result.ts';
import { workload } from '../../system/time/heartbeat.ts';
import type { CheckFunction } from '../options/check-options.ts';

/** Maximum length of a check function's output, in characters. A longer output is truncated. */
export const functionOutputLengthMax = 4_096;

export class CheckRuns {
  readonly #find: (id: string, check: string) => CheckFunction | undefined;
  /** The function that each check is running at the moment, keyed by service id and check name. */
  readonly #running = new Map<string, CheckFunction>();

  constructor(find: (id: string, check: string) => CheckFunction | undefined) {
    this.#find = find;
  }

  /** Runs the function of a check. Never rejects, and resolves at the check's timeout if it hangs. */
  async run({ run, id, check, timeoutMs }: CheckRun): Promise<CheckRunResult> {
    const probe = this.#find(id, check);
    if (probe === undefined) return { run, ...critical('there is no such check function') };
    // Do not call the function again while its previous call is still running.
    const key = JSON.stringify([id, check]);
    if (this.#running.get(key) === probe) {
      return { run, ...timedOut('its last run has not ended yet') };
    }
    this.#running.set(key, probe);
    const timeout = new AbortController();
    const late = Promise.withResolvers<CheckOutcome>();
    const limits = { timeoutMs, extendedMsMax: overloadMsMax };
    const cancel = afterIdleTimeout({ ...limits, clock: hostClock, workload }, () => {
      late.resolve(timedOut(`no answer within ${timeoutMs} ms`));
      timeout.abort(new DOMException(`no answer within ${timeoutMs} ms`, 'TimeoutError'));
    });
    const verdict = judgeCall(() => probe(timeout.signal)).finally(() => {
      if (this.#running.get(key) === probe) this.#running.delete(key);
    });
    const outcome: CheckOutcome = await Promise.race([verdict, late.promise]).finally(cancel);
    return { run, ...outcome, output: outcome.output.slice(0, functionOutputLengthMax) };
  }
}

function critical(output: string): CheckOutcome {
  return { status: 'critical', output };
}

function timedOut(output: string): CheckOutcome {
  return { ...critical(output), timeout: {} };
}
