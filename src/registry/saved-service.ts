/** A registration as plain JSON, from which a later process can continue it. */

import type { CheckSpec, CheckStart } from '../checks/check-spec.ts';
import type { CheckStatus } from '../model/service.ts';
import type { ServiceInput } from './api.ts';

export interface SavedService {
  /** For the node's own record, the name is `nodeRecordService`, and only the checks count. */
  readonly input: ServiceInput & { readonly id: string };
  /** The names of the checks that were added by `put` or `putCheck`. */
  readonly added: readonly string[];
  /** The reason of its maintenance; absent if that is off. */
  readonly maintenance?: string;
  /** The state of its TTL checks. */
  readonly reports: readonly SavedReport[];
  /** The verdicts of its other checks, which they show until their first result. */
  readonly statuses?: readonly SavedStatus[];
}

export interface SavedStatus {
  readonly check: string;
  readonly status: CheckStatus;
}

export interface SavedReport extends SavedStatus {
  readonly output: string;
  /** When the TTL last began, in milliseconds since the Unix epoch. */
  readonly at: number;
}

/** How the checks of a saved service go on at the time `now`. */
export function startsOf(
  { reports, statuses = [] }: Omit<SavedService, 'input'>,
  specs: readonly CheckSpec[],
  now: number,
): readonly CheckStart[] {
  return specs.flatMap(({ name, probe }): CheckStart[] => {
    const isIts = ({ check }: SavedStatus): boolean => check === name;
    if (probe.kind !== 'ttl') return statuses.filter(isIts).map(({ status }) => ({ name, status }));
    return reports.filter(isIts).map(({ status, output, at }) => {
      // The clock may have been set back in between.
      const ttlLeftMs = Math.max(0, probe.ttlMs - Math.max(0, now - at));
      return { name, status: ttlLeftMs > 0 ? status : 'critical', output, ttlLeftMs };
    });
  });
}

/** The `resumed` starts, and `starts` in place of those for the same checks: with their status, and a whole TTL. */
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
