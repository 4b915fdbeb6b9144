/** Runs a function check on the main thread and always returns a result, because the registrar waits for one. */

import type { CheckRun, CheckRunResult } from '../checks/registrar-protocol.ts';
import { errorMessage } from '../model/error-message.ts';
import type { RuntimeListener } from './runtime.ts';

/** Runs a function check. Never rejects: a check that throws or does not exist is critical. */
export async function checkResult(
  run: CheckRun,
  listener: RuntimeListener,
): Promise<CheckRunResult> {
  try {
    const result = await listener.runCheck?.(run);
    if (result !== undefined) return result;
  } catch (error) {
    const output = errorMessage(error);
    return { run: run.run, status: 'critical', output };
  }
  return { run: run.run, status: 'critical', output: 'nobody here runs function checks' };
}
