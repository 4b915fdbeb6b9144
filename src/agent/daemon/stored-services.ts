/** Decides which registrations to store, and which of them to restore after a restart. Does no I/O. */

import { definedFields } from '../../utils/every-field.ts';
import type { PendingResult } from '../../model/checks/pending-result.ts';
import { nodeRecordId, nodeRecordService } from '../../model/services/service.ts';
import type { ServiceMode } from '../../model/services/service.ts';
import type { ServiceInput } from '../../registry/api.ts';
import type { CheckInput } from '../../registry/options/check-input.ts';
import type { SavedService, SavedStatus } from '../../registry/own-services/saved-service.ts';
import { byId } from '../config/judge-services.ts';
import type { Declarations } from '../config/judge-services.ts';

export interface StoredService extends SavedService {
  /**
   * The service's mode in the configuration, such as `serving`. Only services from the configuration have this field.
   * For those services, `input` holds only the checks that clients added.
   */
  readonly declaredMode?: ServiceMode;
}

/** The file encodes each object only once, so a configured service keeps its object until it changes. */
const converted = new WeakMap<SavedService, { input: ServiceInput; stored: StoredService }>();

/**
 * Converts services to the form that is saved on disk. Fields from the configuration are not saved, because the agent
 * reads the configuration again at each start.
 */
export function storedServices(
  saved: readonly SavedService[],
  declarations: Declarations,
): readonly StoredService[] {
  const declared = declaredInputs(declarations);
  return saved.map((one) => {
    const { service, id } = one.input;
    const input = declared.get(id);
    if (input === undefined) return one;
    const known = converted.get(one);
    if (known?.input === input) return known.stored;
    const checks = addedChecks(input, one);
    const added = checks.map(({ name = '' }) => name);
    const stored = definedFields<StoredService>({
      input: { service, id, checks },
      added,
      maintenance: one.maintenance,
      reports: one.reports,
      statuses: one.statuses,
      declaredMode: input.mode ?? 'serving',
    });
    converted.set(one, { input, stored });
    return stored;
  });
}

/** Puts the results that are not published yet into the services. A TTL check counts as renewed at the time `now`. */
export function withResults(
  services: readonly StoredService[],
  results: readonly PendingResult[],
  now: number,
): readonly StoredService[] {
  const pending = new Map<string, readonly PendingResult[]>();
  for (const result of results) pending.set(result.id, [...(pending.get(result.id) ?? []), result]);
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
  readonly declarations: Declarations;
  /** Whether clients may register script checks. */
  readonly scriptChecks: boolean;
  /** Whether the machine has rebooted. If so, the stored statuses of checks are outdated. */
  readonly hasRebooted: boolean;
}

export interface Restoration {
  /** The configured services with their saved state. The list also has an entry for the node's own checks, if any. */
  readonly declared: readonly SavedService[];
  /** The services that clients had registered. */
  readonly registered: readonly SavedService[];
  /** The names of the script checks that were not restored. */
  readonly scripts: readonly string[];
}

export function restorationOf(stored: readonly StoredService[], rules: RestoreRules): Restoration {
  const inputs = declaredInputs(rules.declarations);
  const declared: SavedService[] = [];
  const registered: SavedService[] = [];
  const scripts: string[] = [];
  for (const { declaredMode, maintenance, statuses = [], ...one } of stored) {
    const { service, id, checks = [] } = one.input;
    const input = inputs.get(id);
    // Skip a service that was removed from the configuration. Also skip a service if the configuration uses its id for
    // a service with a different name.
    if (input === undefined ? declaredMode !== undefined : input.service !== service) continue;
    const refused: readonly CheckInput[] = rules.scriptChecks
      ? []
      : checks.filter((check) => 'script' in check);
    scripts.push(...refused.map(({ name = 'script' }) => name));
    // Restore maintenance mode only if `mode` in the configuration has not changed since the service was saved.
    const hasOtherMode = (input?.mode ?? 'serving') !== (declaredMode ?? 'serving');
    const saved = {
      ...one,
      input: { ...one.input, checks: checks.filter((check) => !refused.includes(check)) },
      ...(maintenance !== undefined && !hasOtherMode && { maintenance }),
      statuses: rules.hasRebooted ? [] : statuses,
    };
    if (input === undefined) registered.push(saved);
    else declared.push({ ...saved, input: { ...withAddedChecks(input, saved), id } });
  }
  return { declared: declared.filter((one) => !isEmptyNodeRecord(one)), registered, scripts };
}

/** Whether `saved` covers all services and checks of the configuration. */
export function hasAllDeclared(
  saved: readonly SavedService[],
  declarations: Declarations,
): boolean {
  const ids = new Set(saved.map(({ input }) => input.id));
  if (declarations.nodeChecks.length === 0) ids.add(nodeRecordId);
  return [...declaredInputs(declarations).keys()].every((id) => ids.has(id));
}

/** Returns a configured service together with the checks that clients have added to it. */
export function withAddedChecks(declared: ServiceInput, saved: SavedService): ServiceInput {
  return { ...declared, checks: [...(declared.checks ?? []), ...addedChecks(declared, saved)] };
}

/** Returns the checks that clients added, except those that have the same name as a configured check. */
function addedChecks(
  { checks: declared }: ServiceInput,
  { input, added }: SavedService,
): readonly CheckInput[] {
  return (input.checks ?? []).filter(
    ({ name = '' }) => added.includes(name) && !declared?.some((check) => check.name === name),
  );
}

function declaredInputs({ services, nodeChecks }: Declarations): ReadonlyMap<string, ServiceInput> {
  return byId([{ service: nodeRecordService, id: nodeRecordId, checks: nodeChecks }, ...services]);
}

function isEmptyNodeRecord({ input, maintenance }: SavedService): boolean {
  const { service, checks = [] } = input;
  return service === nodeRecordService && checks.length === 0 && maintenance === undefined;
}
