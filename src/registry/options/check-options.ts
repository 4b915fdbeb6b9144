/** Parses the user's options for health checks, and fills in the defaults. */

import { checkTimeMsMax } from '../../checks/check-spec.ts';
import type { CheckProbe, CheckSpec } from '../../checks/check-spec.ts';
import { checkKinds, isFrom } from '../../model/checks/check-kinds.ts';
import type { CheckKind } from '../../model/checks/check-kinds.ts';
import type { CheckResult } from '../../model/checks/check-result.ts';
import { definedFields } from '../../utils/every-field.ts';
import type { NoFields } from '../../utils/every-field.ts';
import { refuseUnknown } from '../../options/known-options.ts';
import { checkDefaults, ttlDefaults } from '../../options/machine-defaults.ts';
import type { CheckTiming } from '../../options/machine-defaults.ts';
import { optionError } from '../../options/option-error.ts';
import type { OptionNaming } from '../../options/option-name.ts';
import {
  nullable,
  oneOf,
  optional,
  readOptions,
  shareOf,
  wholeNumber,
} from '../../options/option-table.ts';
import type { OptionTable, OptionValues } from '../../options/option-table.ts';
import type { CheckStatus } from '../../model/services/service.ts';
import { timerMsMax } from '../../utils/timer.ts';
import { parseInteger } from '../../options/parse-option.ts';
import { redactValue } from '../../system/secrets/secrets.ts';
import { limits } from '../../wire/limits.ts';
import { eventLoopDefaults } from './check-input.ts';
import type { CheckInput, CheckOptions } from './check-input.ts';
import { probeOf } from './probe-options.ts';
import type { OwnAddress } from './probe-options.ts';
import { assertWithin, parseString, parseText } from './service-values.ts';
import { isSuspended, runnable } from './suspended-check.ts';

/** A health check that the user supplies as a function. It runs on the main thread. */
export type CheckFunction = (signal: AbortSignal) => CheckResult | Promise<CheckResult>;

export interface ResolvedChecks {
  readonly specs: readonly CheckSpec[];
  /** The check functions, by the name of their check. */
  readonly functions: ReadonlyMap<string, CheckFunction>;
}

const intervalMsMin = 100;
/** Maximum value of `rise` and `fall`. */
export const checkRunsMax = 1_000;

export const checkStatuses: readonly CheckStatus[] = ['passing', 'warning', 'critical'];

const nameRule = { bytesMin: 1, bytesMax: limits.checkNameBytesMax };
const nameRow = { parse: optional((option, name) => parseText(option, name, nameRule)) };
const timeRow = { parse: optional(wholeNumber({ min: 1, max: checkTimeMsMax })) };
const runsRow = { parse: optional(wholeNumber({ min: 1, max: checkRunsMax })) };

/** The options of all kinds of checks. Their defaults depend on the kind. */
const commonOptions = {
  name: nameRow,
  id: nameRow,
  title: { parse: nullable(parseString) },
  notes: { parse: nullable(parseString) },
  outputBytesMax: { parse: optional(wholeNumber({ min: 1, max: limits.checkOutputBytesMax })) },
  intervalMs: { parse: optional(wholeNumber({ min: intervalMsMin, max: checkTimeMsMax })) },
  timeoutMs: timeRow,
  jitter: { parse: optional(shareOf('the interval')) },
  rise: runsRow,
  fall: runsRow,
  // `verdictRules` validates this option, because its range depends on `fall`.
  fallToWarning: { parse: (_, runs) => runs },
  initialStatus: { parse: optional(oneOf(checkStatuses)) },
  deregisterCriticalAfterMs: timeRow,
} satisfies OptionTable<CheckOptions>;

/** The timeout of a function check is a single `setTimeout`, so it cannot exceed `timerMsMax`. */
const functionOptions = {
  ...commonOptions,
  timeoutMs: { parse: optional(wholeNumber({ min: 1, max: timerMsMax })) },
};

/** The fields of a check that are neither its timing nor its probe. */
type Description = Omit<CheckSpec, keyof CheckTiming | 'probe'>;

/** The options that say when a check runs, and how its results count. */
type Rules = Omit<OptionValues<typeof commonOptions>, keyof Description>;

type Schedule = 'intervalMs' | 'timeoutMs' | 'jitter';

const kinds = Object.keys(checkKinds) as readonly CheckKind[];

const optionsByKind = Object.fromEntries(
  Object.entries(checkKinds).map(([kind, { key, options }]) => [
    kind,
    [...Object.keys(commonOptions), key, ...options],
  ]),
) as Readonly<Record<CheckKind, string[]>>;

/**
 * Parses all checks of one service.
 *
 * @throws FolkmootError `ERR_OPTION`, `ERR_SERVICE_LIMIT`.
 */
export function resolveChecks(
  input: unknown,
  own: OwnAddress,
  registryLimits: { readonly checksMax: number } & OptionNaming,
): ResolvedChecks {
  if (!Array.isArray(input))
    throw optionError('checks', redactValue(input), 'Give a list of checks.');
  // A check may be suspended because the limit has been lowered.
  const count = input.length - input.filter(isSuspended).length;
  assertWithin(registryLimits, 'checksMax', count, 'Give fewer checks.');
  const specs = new Map<string, CheckSpec>();
  const functions = new Map<string, CheckFunction>();
  for (const [index, check] of input.entries()) {
    const option = `checks[${index}]`;
    // The cast is safe, because each field is validated where it is read.
    const given = runnable(check as CheckInput);
    const kind = kindOf(option, given);
    const probe = probeOf(kind, option, given, own);
    if (isFrom(probe, 'report')) refuseSchedule(option, given, probe);
    const table = kind === 'function' ? functionOptions : commonOptions;
    const common = readOptions(table, given, option);
    const { name: givenName, id, title, notes, outputBytesMax, ...rules } = common;
    const timing = (isFrom(probe, 'report') ? reportTiming : runTiming)(option, rules, probe);
    const name = nameOf(option, givenName, kind, specs);
    // An empty title or note is left out.
    const description = definedFields<Description>({
      name,
      id,
      title: title || undefined,
      notes: notes || undefined,
      outputBytesMax,
    });
    specs.set(name, { probe, ...description, ...timing });
    if ('run' in given) functions.set(name, given.run);
  }
  return { specs: [...specs.values()], functions };
}

/** The names that {@link resolveChecks} gives to the valid checks of one service. */
export function checkNames(checks: readonly CheckInput[]): readonly string[] {
  const names = new Map<string, unknown>();
  for (const check of checks)
    names.set(nameOf('checks', check.name, kindOf('checks', check), names), check);
  return [...names.keys()];
}

/** Finds the kind of a check, and refuses options that this kind does not take. */
function kindOf(option: string, input: unknown): CheckKind {
  if (typeof input !== 'object' || input === null) {
    throw optionError(option, redactValue(input), "Give a check, such as { http: '/health' }.");
  }
  const found = kinds.filter((kind) => checkKinds[kind].key in input);
  const [kind] = found;
  if (kind === undefined || found.length > 1) {
    throw optionError(option, keysOf(found) || 'none', `Give exactly one of ${keysOf(kinds)}.`);
  }
  refuseUnknown(option, input, optionsByKind[kind]);
  return kind;
}

function keysOf(some: readonly CheckKind[]): string {
  return some.map((kind) => checkKinds[kind].key).join(', ');
}

function runTiming(option: string, given: Rules, { kind }: CheckProbe): CheckTiming {
  const defaults = kind === 'event-loop' ? eventLoopDefaults : checkDefaults;
  const { intervalMs = defaults.intervalMs, jitter = checkDefaults.jitter } = given;
  const { timeoutMs = Math.min(checkDefaults.timeoutMs, intervalMs) } = given;
  return { intervalMs, timeoutMs, jitter, ...verdictRules(option, given, checkDefaults) };
}

/** Runs before the values are parsed, because no value of these options would be right. */
function refuseSchedule(option: string, given: CheckOptions, { kind }: CheckProbe): void {
  const remedy = kind === 'ttl' ? 'A TTL check has only its ttlMs.' : 'An alias does not run.';
  for (const name of ['intervalMs', 'timeoutMs', 'jitter'] as const) {
    if (given[name] !== undefined) throw optionError(`${option}.${name}`, given[name], remedy);
  }
}

/**
 * The timing of a TTL or alias check. These checks only receive reports, so they need no interval. The field
 * `intervalMs` holds the TTL instead. An alias check has no TTL, so its `intervalMs` is `checkTimeMsMax`.
 */
function reportTiming(option: string, given: Rules, probe: CheckProbe): CheckTiming {
  const ttlMs = probe.kind === 'ttl' ? probe.ttlMs : checkTimeMsMax;
  const rules = verdictRules(option, given, { ...checkDefaults, ...ttlDefaults });
  return { intervalMs: ttlMs, timeoutMs: ttlMs, jitter: 0, ...rules };
}

function verdictRules(
  option: string,
  given: Omit<Rules, Schedule>,
  defaults: CheckTiming,
): Omit<CheckTiming, Schedule> {
  const {
    rise = defaults.rise,
    fall = defaults.fall,
    fallToWarning,
    initialStatus = defaults.initialStatus,
    deregisterCriticalAfterMs,
    ...uncopied
  } = given;
  void (uncopied satisfies NoFields);
  return {
    rise,
    fall,
    ...(fallToWarning !== undefined && {
      fallToWarning: parseInteger(`${option}.fallToWarning`, fallToWarning, { min: 1, max: fall }),
    }),
    initialStatus,
    deregisterCriticalAfterMs,
  };
}

/** Returns the check's name. The default is the check's kind. If that name is taken, a number is added: `http-2`. */
function nameOf(
  option: string,
  given: string | undefined,
  kind: CheckKind,
  taken: ReadonlyMap<string, unknown>,
): string {
  if (given !== undefined) {
    if (!taken.has(given)) return given;
    throw optionError(`${option}.name`, given, 'Another check of this service has that name.');
  }
  if (!taken.has(kind)) return kind;
  let number = 2;
  while (taken.has(`${kind}-${number}`)) number += 1;
  return `${kind}-${number}`;
}
