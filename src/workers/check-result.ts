/** Runs a health check that the user supplied as a function. Such checks run on the main thread. */

import type { CheckRun, CheckRunResult } from '../checks/registrar-protocol.ts';
import { errorMessage } from '../model/error-message.ts';
import type { RuntimeListener } from './runtime.ts';

/** Runs a health check function. Never rejects. If the function throws or is missing, the status is `critical`. */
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
