/** Remembers when the published mode, health and checks of one instance have changed. */

import { recordStatus } from '../model/service.ts';
import type { CheckStatus, ServiceMode, ServiceRecord } from '../model/service.ts';
import { statusChangesMax } from '../model/status-history.ts';
import type { StatusHistory } from '../model/status-history.ts';

interface Period<T> {
  readonly value: T;
  readonly since: number | undefined;
}

interface CheckLog {
  readonly name: string;
  readonly status: CheckStatus;
  /** The newest comes first. */
  readonly changes: readonly { readonly status: CheckStatus; readonly at: number }[];
}

/** Immutable, so that an update that is refused leaves the earlier log as it was. */
export interface StatusLog {
  readonly mode: Period<ServiceMode>;
  readonly health: Period<CheckStatus>;
  readonly checks: readonly CheckLog[];
}

/** Begins a log with the first record of an instance. `since` is unknown if the record was restored. */
export function firstLog(record: ServiceRecord, since: number | undefined): StatusLog {
  return {
    mode: { value: record.mode, since },
    health: { value: recordStatus(record), since },
    checks: record.checks.map(({ name, status }) => ({ name, status, changes: [] })),
  };
}

export function nextLog(log: StatusLog, record: ServiceRecord, now: number): StatusLog {
  const next = <T>(period: Period<T>, value: T): Period<T> =>
    period.value === value ? period : { value, since: now };
  const checks = record.checks.map(({ name, status }): CheckLog => {
    const known = log.checks.find((check) => check.name === name) ?? { name, status, changes: [] };
    if (known.status === status) return known;
    const changes = [{ status, at: now }, ...known.changes].slice(0, statusChangesMax);
    return { name, status, changes };
  });
  return {
    mode: next(log.mode, record.mode),
    health: next(log.health, recordStatus(record)),
    checks,
  };
}

export function historyOf({ mode, health, checks }: StatusLog, now: number): StatusHistory {
  const { value, since } = mode.value === 'serving' ? health : mode;
  return {
    status: value,
    changes: checks.map(({ changes }) =>
      changes.map(({ status, at }) => ({ status, ageMs: Math.round(now - at) })),
    ),
    ageMs: since === undefined ? undefined : Math.round(now - since),
  };
}
