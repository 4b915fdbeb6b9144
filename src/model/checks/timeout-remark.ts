/**
 * A remark in a check's notes says that the check fails only for lack of time, as under overload. It stands there,
 * because every backend passes the notes on.
 */

import type { CheckSummary } from '../services/service.ts';

const timedOut = '(timed out)';
const blocked = '(blocked)';

export function withTimeoutRemark(check: CheckSummary): CheckSummary {
  const remark = check.kind === 'event-loop' ? blocked : timedOut;
  return { ...check, notes: check.notes === undefined ? remark : `${check.notes} ${remark}` };
}

export function hasTimeoutRemark({ notes }: CheckSummary): boolean {
  return notes?.endsWith(timedOut) === true;
}

/** Whether a check has timed out, but shows `warning` because its instance is needed. */
export function isKeptDespiteTimeout(check: CheckSummary): boolean {
  return check.status === 'warning' && hasTimeoutRemark(check);
}

export function hasBlockedRemark({ kind, notes }: CheckSummary): boolean {
  return kind === 'event-loop' && notes?.endsWith(blocked) === true;
}
