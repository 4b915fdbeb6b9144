/**
 * A remark in a check's notes says that the check fails only for lack of time, as under overload. Every backend and
 * every release since 0.3.0 passes the notes on. Earlier releases ignore the remark of a critical check.
 */

import type { CheckSummary } from './service.ts';

const [timedOut, blocked] = ['(timed out)', '(blocked)'];

export function withTimeoutRemark(check: CheckSummary): CheckSummary {
  const remark = check.kind === 'event-loop' ? blocked : timedOut;
  return { ...check, notes: check.notes === undefined ? remark : `${check.notes} ${remark}` };
}

export function hasTimeoutRemark(check: CheckSummary, status = check.status): boolean {
  return check.status === status && check.notes?.endsWith(timedOut) === true;
}

export function hasBlockedRemark({ kind, notes }: CheckSummary): boolean {
  return kind === 'event-loop' && notes?.endsWith(blocked) === true;
}
