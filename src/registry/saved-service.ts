/** A registration as plain JSON, so that a later process can resume the registration. */

import type { CheckSpec, CheckStart } from '../checks/check-spec.ts';
import type { CheckStatus } from '../model/service.ts';
import type { ServiceInput } from './api.ts';

export interface SavedService {
  /** The options of the service. For the node's own record, only the checks are used. */
  readonly input: ServiceInput & { readonly id: string };
  /** The names of the checks that were added by `put` or `putCheck` of `OwnRegistrations`. */
  readonly added: readonly string[];
  /** The reason why the service is in maintenance. Absent outside of maintenance. */
  readonly maintenance?: string;
  /** The state of the TTL checks. */
  readonly reports: readonly SavedReport[];
  /** The statuses of all checks except TTL checks. After a restart, each applies until the check's first result. */
  readonly statuses?: readonly SavedStatus[];
}

export interface SavedStatus {
  readonly check: string;
  readonly status: CheckStatus;
}

export interface SavedReport extends SavedStatus {
  readonly output: string;
  /** When the check's TTL was last renewed, in Unix milliseconds. */
  readonly at: number;
}

/** Computes the initial states of a saved service's checks, for resuming the service at the time `now`. */
export function startsOf(
  { reports, statuses = [] }: Omit<SavedService, 'input'>,
  specs: readonly CheckSpec[],
  now: number,
): readonly CheckStart[] {
  return specs.flatMap(({ name, probe }): CheckStart[] => {
    const isIts = ({ check }: SavedStatus): boolean => check === name;
    if (probe.kind !== 'ttl') return statuses.filter(isIts).map(({ status }) => ({ name, status }));
    return reports.filter(isIts).map(({ status, output, at }) => {
      // The system clock may have gone backwards since the service was saved.
      const ttlLeftMs = Math.max(0, probe.ttlMs - Math.max(0, now - at));
      return { name, status: ttlLeftMs > 0 ? status : 'critical', output, ttlLeftMs };
    });
  });
}

/** Merges two lists of initial check states. Fields in `starts` override `resumed`, and restart the check's TTL. */
export function overridden(
  resumed: readonly CheckStart[],
  starts: readonly CheckStart[],
): readonly CheckStart[] {
  const byName = new Map(resumed.map((start) => [start.name, start]));
  for (const start of starts) {
    const { ttlLeftMs: _left, ...before } = byName.get(start.name) ?? start;
    byName.set(start.name, { ...before, ...start });
  }
  return [...byName.values()];
}
