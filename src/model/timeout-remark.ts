/**
 * Under overload, a check that has timed out shows `warning`. A remark in its notes tells it from other warnings,
 * because every backend and every release since 0.3.0 passes the notes on. Readers use an instance's `isTimedOut`.
 */

import type { CheckSummary } from './service.ts';

const remark = '(timed out)';

export function withTimeoutRemark(check: CheckSummary): CheckSummary {
  return { ...check, notes: check.notes === undefined ? remark : `${check.notes} ${remark}` };
}

export function hasTimeoutRemark({ status, notes = '' }: CheckSummary): boolean {
  return status === 'warning' && notes.endsWith(remark);
}
