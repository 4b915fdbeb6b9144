/** A registration as plain JSON, so that a later process can resume the registration. */

import { isDeepStrictEqual } from 'node:util';

import type { CheckStart } from '../../checks/check-spec.ts';
import type { CheckStatus, ServiceMode } from '../../model/services/service.ts';
import type { ServiceInput } from '../api.ts';
import type { CheckInput } from '../options/check-input.ts';

export interface SavedService {
  /** The options of the service. If the saved registration is for the node's own checks, only `checks` is used. */
  readonly input: ServiceInput & { readonly id: string };
  /** The names of the checks that the agent's clients added. Checks from the agent's configuration are not listed. */
  readonly added: readonly string[];
  /** The maintenance reason. It is present only while the service is in maintenance. */
  readonly maintenance?: string;
  /** The service's mode in the agent's files. Only the services from those files have this field. */
  readonly declaredMode?: ServiceMode | undefined;
  /** The last report of each TTL check. */
  readonly reports: readonly SavedReport[];
  /** The last status of each non-TTL check. After a restart, the check has this status until its first result. */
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

/** A change that is confirmed only if it is stored. The `id` is that of a service, of the node's record, or of a check. */
export interface DurableChange {
  readonly kind: 'deregistration' | 'maintenance' | 'check-removal';
  readonly id: string;
}

/** Whether a restart from the services `onDisk` would undo a change that has led to the services `present`. */
export function isUndone(
  { kind, id }: DurableChange,
  onDisk: readonly SavedService[],
  present: readonly SavedService[],
): boolean {
  const matches = ({ input, maintenance }: SavedService): boolean => {
    if (kind === 'deregistration') return input.id === id;
    if (kind === 'maintenance') return input.id === id && maintenance !== undefined;
    return input.checks?.some((check) => (check.id ?? check.name) === id) === true;
  };
  const [before, now] = [onDisk.some(matches), present.some(matches)];
  return kind === 'maintenance' ? before !== now : before && !now;
}

/**
 * How much a call has changed the saved state. A `renewal` has only restarted a TTL. A `minor` change leaves all
 * statuses and definitions as they are, as a new output or a repeated registration does.
 */
export type ChangeKind = 'renewal' | 'minor' | 'major';

/** A change is minor if two states differ at most in the outputs and times of their reports. */
export function changeBetween(
  before: SavedService | undefined,
  after: SavedService | undefined,
): ChangeKind {
  if (before === undefined || after === undefined) return 'major';
  const essence = (saved: SavedService): object => ({
    ...saved,
    reports: saved.reports.map(({ check, status }) => [check, status]),
  });
  return isDeepStrictEqual(essence(before), essence(after)) ? 'minor' : 'major';
}

/**
 * Lets `check` go on with the saved state of the check named `from`. Empty if there is none. With `now`, a TTL goes on
 * too, and otherwise it starts anew.
 */
export function continuing(
  check: CheckInput,
  { reports, statuses = [] }: SavedService,
  { from = check.name, now }: { readonly from?: string; readonly now?: number },
): CheckStart[] {
  const { name = '' } = check;
  const report = reports.find((one) => one.check === from);
  const { status } = report ?? statuses.find((one) => one.check === from) ?? {};
  if (status === undefined) return [];
  if (report === undefined || !('ttlMs' in check)) return [{ name, status }];
  // The elapsed time is negative if the system clock was set back. Treat that as 0.
  const ttlLeftMs = Math.max(0, check.ttlMs - Math.max(0, (now ?? report.at) - report.at));
  return [{ name, status: ttlLeftMs > 0 ? status : 'critical', output: report.output, ttlLeftMs }];
}
