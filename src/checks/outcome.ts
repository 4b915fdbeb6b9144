/** Creates the result of a failed check run. */

import type { CheckOutcome } from '../machines/check-machine.ts';
import { reasonOf } from '../model/check-result.ts';
import { isError } from '../model/realms.ts';
import { clipped } from './clipped.ts';

export interface ProbeOutcome extends CheckOutcome {
  /** Whether the thread does not trust the target's certificate, or does not know its name. */
  readonly isTargetUnknown?: true;
}

/** A critical result that says what was tried (`what`) and why it failed (`error`). */
export function critical(what: string, error: unknown): ProbeOutcome {
  const reason = reasonOf(error);
  const isTargetUnknown = isError(error) && /certificate|ENOTFOUND|EAI_AGAIN/.test(reason);
  const output = clipped(`${what}: ${reason}`);
  return { status: 'critical', output, ...(isTargetUnknown && { isTargetUnknown }) };
}
