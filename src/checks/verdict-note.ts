/** Creates the log entry for a health check whose status has changed. */

import type { Note } from '../core/output.ts';
import type { CheckOutcome } from '../machines/check-machine.ts';

/** Maximum length of a check's output in the log. Only the first line is logged. `registry.outputs` has the rest. */
export const loggedOutputLengthMax = 256;

/** Identifies a check in a log entry. */
export interface Judged {
  readonly service: string;
  readonly id: string;
  readonly check: string;
}

/** Creates the log entry for a check's new status. A critical status stops traffic, so it is logged as a warning. */
export function verdictNote(judged: Judged, { status, output }: CheckOutcome): Note {
  const [line = ''] = output.split('\n', 1);
  return {
    level: status === 'critical' ? 'warn' : 'info',
    text: `a health check is ${status}`,
    fields: { ...judged, output: line.slice(0, loggedOutputLengthMax) },
  };
}
