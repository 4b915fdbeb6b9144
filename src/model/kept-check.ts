/**
 * Under overload, a check that has timed out shows `warning`. A remark in its notes tells it from other warnings,
 * because every release and every backend passes the notes on.
 */

import type { CheckSummary } from './service.ts';

const remark = '(timed out)';

export function asKeptCheck(check: CheckSummary): CheckSummary {
  return { ...check, notes: check.notes === undefined ? remark : `${check.notes} ${remark}` };
}

export function isKeptCheck({ status, notes = '' }: CheckSummary): boolean {
  return status === 'warning' && notes.endsWith(remark);
}
