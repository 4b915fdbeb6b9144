/** Runs check functions on the main thread, at the registrar's request. */

import type { CheckRun, CheckRunResult } from '../checks/registrar-protocol.ts';
import { judgeResult, reasonOf } from '../model/check-result.ts';
import type { CheckFunction } from './check-options.ts';

/** Maximum length of a check function's output, in characters. The registrar would truncate longer output anyway. */
export const functionOutputLengthMax = 4_096;

type RunOutcome = Pick<CheckRunResult, 'status' | 'output'>;

export class CheckRuns {
  readonly #find: (id: string, check: string) => CheckFunction | undefined;
  /** The functions that are still running, by check. Several checks may share one function. */
  readonly #running = new Map<string, CheckFunction>();

  constructor(find: (id: string, check: string) => CheckFunction | undefined) {
    this.#find = find;
  }

  /** Runs the function of a check. Never rejects; resolves at the timeout at the latest. */
  async run({ run, id, check, timeoutMs }: CheckRun): Promise<CheckRunResult> {
    const probe = this.#find(id, check);
    if (probe === undefined) return { run, ...critical('there is no such check function') };
    // If the previous call still hangs, do not start another one.
    const key = JSON.stringify([id, check]);
    if (this.#running.get(key) === probe) {
      return { run, ...critical('its last run has not ended yet') };
    }
    this.#running.set(key, probe);
    const timeout = new AbortController();
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<RunOutcome>((resolve) => {
      timer = setTimeout(() => {
        resolve(critical(`no answer within ${timeoutMs} ms`));
        timeout.abort(new DOMException(`no answer within ${timeoutMs} ms`, 'TimeoutError'));
      }, timeoutMs);
      timer.unref();
    });
    const verdict = judge(probe, timeout.signal).finally(() => {
      if (this.#running.get(key) === probe) this.#running.delete(key);
    });
    try {
      return { run, ...(await Promise.race([verdict, late])) };
    } finally {
      clearTimeout(timer);
    }
  }
}

async function judge(probe: CheckFunction, signal: AbortSignal): Promise<RunOutcome> {
  try {
    const { status, output } = judgeResult(await probe(signal));
    return { status, output: cut(output) };
  } catch (error) {
    return critical(reasonOf(error));
  }
}

function critical(output: string): RunOutcome {
  return { status: 'critical', output: cut(output) };
}

function cut(output: string): string {
  return output.slice(0, functionOutputLengthMax);
}
