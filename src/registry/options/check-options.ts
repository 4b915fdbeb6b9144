/** Parses the user's options for health checks, and fills in the defaults. */

import { checkTimeMsMax } from '../../checks/check-spec.ts';
import type { CheckProbe, CheckSpec, CheckTiming } from '../../checks/check-spec.ts';
import { checkKinds, isFrom } from '../../model/check-kinds.ts';
import type { CheckKind } from '../../model/check-kinds.ts';
import type { CheckResult } from '../../model/check-result.ts';
import type { OptionNaming } from '../../model/option-name.ts';
import type { CheckStatus } from '../../model/service.ts';
import { timerMsMax } from '../../model/timer.ts';
import { parseInteger } from '../../model/parse-option.ts';
import { optionError, parseChoice, refuseUnknown } from '../../node/options/option-values.ts';
import { shownValue } from '../../system/secrets.ts';
import { limits } from '../../wire/limits.ts';
import { checkDefaults, eventLoopDefaults, ttlDefaults } from './check-input.ts';
import type { CheckInput } from './check-input.ts';
import { probeOf } from './probe-options.ts';
import type { OwnAddress } from './probe-options.ts';
import { demandWithin, isText, parseText } from './service-values.ts';

/** A health check that the user supplies as a function. It runs on the main thread. */
export type CheckFunction = (signal: AbortSignal) => CheckResult | Promise<CheckResult>;

export interface ResolvedChecks {
  readonly specs: readonly CheckSpec[];
  /** The check functions, by the name of their check. */
  readonly functions: ReadonlyMap<string, CheckFunction>;
}

const intervalMsMin = 100;
const nameRule = { bytesMin: 1, bytesMax: limits.checkNameBytesMax };
/** Maximum value of `rise` and `fall`. */
export const checkRunsMax = 1_000;

export const checkStatuses: readonly CheckStatus[] = ['passing', 'warning', 'critical'];

const commonOptions = [
  'name',
  'id',
  'title',
  'notes',
  'outputBytesMax',
  'intervalMs',
  'timeoutMs',
  'jitter',
  'rise',
  'fall',
  'fallToWarning',
  'initialStatus',
  'deregisterCriticalAfterMs',
] as const;

const kinds = Object.keys(checkKinds) as readonly CheckKind[];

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
    throw optionError('checks', shownValue(input), 'Give a list of checks.');
  demandWithin(registryLimits, 'checksMax', input.length, 'Give fewer checks.');
  const specs = new Map<string, CheckSpec>();
  const functions = new Map<string, CheckFunction>();
  for (const [index, check] of input.entries()) {
    const option = `checks[${index}]`;
    const kind = kindOf(option, check);
    // The cast is safe, because each field is validated where it is read.
    const given = check as CheckInput;
    const probe = probeOf(kind, option, given, own);
    const timing = isFrom(probe, 'report')
      ? reportTiming(option, given, probe)
      : timingOf(option, given);
    const name = nameOf(option, given.name, kind, specs);
    specs.set(name, { name, ...descriptionOf(option, given), ...timing, probe });
    if ('run' in given) functions.set(name, given.run);
  }
  return { specs: [...specs.values()], functions };
}

/** Finds the kind of a check, and refuses options that this kind does not take. */
function kindOf(option: string, input: unknown): CheckKind {
  if (typeof input !== 'object' || input === null) {
    throw optionError(option, shownValue(input), "Give a check, such as { http: '/health' }.");
  }
  const found = kinds.filter((kind) => checkKinds[kind].key in input);
  const [kind] = found;
  if (kind === undefined || found.length > 1) {
    throw optionError(option, keysOf(found) || 'none', `Give exactly one of ${keysOf(kinds)}.`);
  }
  const { key, options } = checkKinds[kind];
  refuseUnknown(option, input, [...commonOptions, key, ...options]);
  return kind;
}

function keysOf(some: readonly CheckKind[]): string {
  return some.map((kind) => checkKinds[kind].key).join(', ');
}

function timingOf(option: string, given: CheckInput): CheckTiming {
  const { timeoutMs: timeoutDefault, jitter: jitterDefault } = checkDefaults;
  const defaults = 'eventLoop' in given ? eventLoopDefaults : checkDefaults;
  const { intervalMs = defaults.intervalMs, jitter = jitterDefault } = given;
  parseInteger(`${option}.intervalMs`, intervalMs, { min: intervalMsMin, max: checkTimeMsMax });
  const { timeoutMs = Math.min(timeoutDefault, intervalMs) } = given;
  // The timeout of a function check is a single `setTimeout`, so it cannot exceed `timerMsMax`.
  const max = 'run' in given ? timerMsMax : checkTimeMsMax;
  parseInteger(`${option}.timeoutMs`, timeoutMs, { min: 1, max });
  if (!(typeof jitter === 'number' && jitter >= 0 && jitter <= 1)) {
    throw optionError(`${option}.jitter`, jitter, 'Give a share of the interval, from 0 to 1.');
  }
  return { intervalMs, timeoutMs, jitter, ...verdictRules(option, given, checkDefaults) };
}

/**
 * The timing of a TTL or alias check. These checks only receive reports, so they need no interval. The field
 * `intervalMs` holds the TTL instead. An alias check has no TTL, so its `intervalMs` is `checkTimeMsMax`.
 */
function reportTiming(option: string, given: CheckInput, probe: CheckProbe): CheckTiming {
  const ttlMs = probe.kind === 'ttl' ? probe.ttlMs : checkTimeMsMax;
  const remedy =
    probe.kind === 'ttl' ? 'A TTL check has only its ttlMs.' : 'An alias does not run.';
  for (const name of ['intervalMs', 'timeoutMs', 'jitter'] as const) {
    if (given[name] === undefined) continue;
    throw optionError(`${option}.${name}`, given[name], remedy);
  }
  const rules = verdictRules(option, given, { ...checkDefaults, ...ttlDefaults });
  return { intervalMs: ttlMs, timeoutMs: ttlMs, jitter: 0, ...rules };
}

function verdictRules(
  option: string,
  given: CheckInput,
  defaults: CheckTiming,
): Omit<CheckTiming, 'intervalMs' | 'timeoutMs' | 'jitter'> {
  const { rise = defaults.rise, fall = defaults.fall, fallToWarning } = given;
  const { initialStatus = defaults.initialStatus, deregisterCriticalAfterMs } = given;
  const runs = { min: 1, max: checkRunsMax };
  if (deregisterCriticalAfterMs !== undefined) {
    const rule = { min: 1, max: checkTimeMsMax };
    parseInteger(`${option}.deregisterCriticalAfterMs`, deregisterCriticalAfterMs, rule);
  }
  return {
    rise: parseInteger(`${option}.rise`, rise, runs),
    fall: parseInteger(`${option}.fall`, fall, runs),
    ...(fallToWarning !== undefined && {
      fallToWarning: parseInteger(`${option}.fallToWarning`, fallToWarning, { min: 1, max: fall }),
    }),
    initialStatus: parseChoice(`${option}.initialStatus`, initialStatus, checkStatuses),
    deregisterCriticalAfterMs,
  };
}

function descriptionOf(
  option: string,
  { id, title, notes, outputBytesMax }: CheckInput,
): Pick<CheckSpec, 'id' | 'title' | 'notes' | 'outputBytesMax'> {
  for (const [name, value] of Object.entries({ title, notes })) {
    if (!isText(value ?? '')) throw optionError(`${option}.${name}`, value, 'Give a string.');
  }
  const bytes = { min: 1, max: limits.checkOutputBytesMax };
  return {
    ...(id !== undefined && { id: parseText(`${option}.id`, id, nameRule) }),
    ...(title && { title }),
    ...(notes && { notes }),
    ...(outputBytesMax !== undefined && {
      outputBytesMax: parseInteger(`${option}.outputBytesMax`, outputBytesMax, bytes),
    }),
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
    const name = parseText(`${option}.name`, given, nameRule);
    if (!taken.has(name)) return name;
    throw optionError(`${option}.name`, name, 'Another check of this service has that name.');
  }
  if (!taken.has(kind)) return kind;
  let number = 2;
  while (taken.has(`${kind}-${number}`)) number += 1;
  return `${kind}-${number}`;
}
