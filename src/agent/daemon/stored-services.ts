/** Decides which registrations to store, and which of them to restore after a restart. Does no I/O. */

import type { PendingResult } from '../../model/checks/pending-result.ts';
import { nodeRecordService } from '../../model/services/service.ts';
import type { CheckInput } from '../../registry/options/check-input.ts';
import { suspended } from '../../registry/options/suspended-check.ts';
import type { SavedService, SavedStatus } from '../../registry/own-services/saved-service.ts';
import type { ChosenIds } from './file-check-ids.ts';

/** For a service of the files, `input` holds only what names the server, and the checks that clients added. */
export interface StoredService extends SavedService {
  readonly chosenIds?: ChosenIds;
}

/** The file encodes each object only once, so a service keeps its object until it changes. */
const converted = new WeakMap<SavedService, StoredService>();

/** Converts a service to the form on disk. The agent reads its files at each start, so their fields are left out. */
export function storedService(saved: SavedService, chosen: ChosenIds = []): StoredService {
  const chosenIds = chosen.length > 0 ? chosen : undefined;
  const known = converted.get(saved);
  if (known !== undefined && known.chosenIds === chosenIds) return known;
  const { service, id, address, port } = saved.input;
  const declaredMode = service === nodeRecordService ? 'serving' : saved.declaredMode;
  const place = { ...(address !== undefined && { address }), ...(port !== undefined && { port }) };
  const input = declaredMode ? { service, id, ...place, checks: addedChecks(saved) } : saved.input;
  const stored = { ...saved, input, declaredMode, ...(chosenIds && { chosenIds }) };
  converted.set(saved, stored);
  return stored;
}

/** The checks that clients have added to a service. */
export function addedChecks({
  input: { checks = [] },
  added,
}: SavedService): readonly CheckInput[] {
  return checks.filter(({ name = '' }) => added.includes(name));
}

/** Puts the results that are not published yet into the services. A TTL check counts as renewed at the time `now`. */
export function withResults(
  services: readonly StoredService[],
  results: readonly PendingResult[],
  now: number,
): readonly StoredService[] {
  const pending = Map.groupBy(results, ({ id }) => id);
  return services.map((service) => {
    const { input, reports, statuses = [] } = service;
    const own = pending.get(input.id);
    if (own === undefined) return service;
    const resultOf = ({ check }: SavedStatus): PendingResult | undefined =>
      own.find((result) => result.check === check);
    return {
      ...service,
      reports: reports.map((report) => {
        const result = resultOf(report);
        return result
          ? { ...report, status: result.status, output: result.output, at: now }
          : report;
      }),
      statuses: statuses.map((one) => ({ ...one, status: (resultOf(one) ?? one).status })),
    };
  });
}

/** Whether a client has registered the service, added a check to it, or put it into maintenance. */
export function isOfClient({ declaredMode, added, maintenance }: StoredService): boolean {
  if (declaredMode === undefined || added.length > 0) return true;
  return maintenance !== undefined && declaredMode !== 'maintenance';
}

export interface RestoreRules {
  /** Whether clients may register script checks. */
  readonly scriptChecks: boolean;
  /** Whether the machine has rebooted. If so, the stored statuses of checks are outdated. */
  readonly hasRebooted: boolean;
}

export interface Restorable {
  readonly services: readonly SavedService[];
  readonly chosenIds: ReadonlyMap<string, ChosenIds>;
  /** The names of the script checks that are suspended. */
  readonly scripts: readonly string[];
}

export function restorable(stored: readonly StoredService[], rules: RestoreRules): Restorable {
  const scripts: string[] = [];
  const chosenIds = new Map<string, ChosenIds>();
  const services = stored.map(({ chosenIds: chosen, statuses = [], ...saved }) => {
    const { id, checks = [] } = saved.input;
    if (chosen !== undefined) chosenIds.set(id, chosen);
    const barred = checks.filter((check): boolean => !rules.scriptChecks && 'script' in check);
    scripts.push(...barred.map(({ name = 'script' }) => name));
    const service = { ...saved, statuses: rules.hasRebooted ? [] : statuses };
    return withSuspended(service, barred, 'enable_script_checks is not set');
  });
  return { services, chosenIds, scripts };
}

/** Suspends some checks of a stored service. Their stored results no longer count. */
export function withSuspended(
  service: SavedService,
  some: readonly CheckInput[],
  reason: string,
): SavedService {
  if (some.length === 0) return service;
  const { input, reports, statuses = [] } = service;
  const checks = (input.checks ?? []).map((check) =>
    some.includes(check) ? suspended(check, reason) : check,
  );
  const stillCounts = ({ check }: SavedStatus): boolean => !some.some(({ name }) => name === check);
  return {
    ...service,
    input: { ...input, checks },
    reports: reports.filter(stillCounts),
    statuses: statuses.filter(stillCounts),
  };
}

/** The last resort if there is no room even for suspended checks. The maintenance stands in for them. */
export function withoutAddedChecks(service: SavedService, reason: string): SavedService {
  const { maintenance = `The checks that clients added are lost. ${reason}` } = service;
  return { ...service, added: [], maintenance };
}
