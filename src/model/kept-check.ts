/**
 * Under overload, a check that has timed out shows `warning`. A remark in its notes tells it from other warnings,
 * because every backend and every release since 0.3.0 passes the notes on.
 */

import type { CheckStatus, CheckSummary } from './service.ts';

const remark = '(timed out)';

export function asKeptCheck(check: CheckSummary): CheckSummary {
  return { ...check, notes: check.notes === undefined ? remark : `${check.notes} ${remark}` };
}

/** Whether the instance is critical, or would be if it were not kept. */
export function isCriticalOrKept(instance: {
  readonly status: CheckStatus;
  readonly checks: readonly CheckSummary[];
}): boolean {
  return instance.status === 'critical' || instance.checks.some(isKeptCheck);
}

function isKeptCheck({ status, notes = '' }: CheckSummary): boolean {
  return status === 'warning' && notes.endsWith(remark);
}
