/** Validates the options `profile` and `limits`. An agent's configuration uses the same ranges. */

import type { ProtocolTiming } from '../../core/options.ts';
import { fieldsOf } from '../../model/known-options.ts';
import { userEventBytesHardMax } from '../../model/message-bounds.ts';
import { timerMsMax } from '../../model/timer.ts';
import type { NumberRule } from '../../model/parse-option.ts';
import { parseBoolean, parseInteger } from '../../model/parse-option.ts';
import { optionError, parseChoice } from './option-values.ts';
import { defaultLimits, profiles } from './profiles.ts';

/**
 * Maximum value of a duration option that does not start a timer: ten years. Options that start a timer are limited to
 * the longest delay of `setTimeout`.
 */
const ageMsMax = 10 * 365 * 24 * 60 * 60 * 1_000;
/** Maximum size of a packet: the size of the largest UDP datagram, minus room for headers. */
export const packetBytesHardMax = 65_000;

const timerRule: NumberRule = { min: 1, max: timerMsMax };
const ageRule: NumberRule = { min: 0, max: ageMsMax };
const messageRule: NumberRule = { min: 1, max: packetBytesHardMax };

/** The allowed ranges of the fields of the option `profile`. */
export const timingRules: Readonly<Record<keyof ProtocolTiming, NumberRule>> = {
  probeIntervalMs: timerRule,
  probeTimeoutMs: timerRule,
  indirectChecks: { min: 0, max: 64 },
  gossipIntervalMs: timerRule,
  gossipNodes: { min: 0, max: 64 },
  gossipToTheDeadMs: ageRule,
  retransmitMult: { min: 1, max: 64 },
  suspicionMult: { min: 1, max: 64 },
  suspicionMaxTimeoutMult: { min: 1, max: 64 },
  pushPullIntervalMs: { min: 0, max: timerMsMax },
  streamTimeoutMs: timerRule,
};

type Limits = typeof defaultLimits;
type NumericLimit = {
  [Name in keyof Limits]: Limits[Name] extends number ? Name : never;
}[keyof Limits];

/** The allowed ranges of the numeric fields of the option `limits`. */
export const limitRules: Readonly<Record<NumericLimit, NumberRule>> = {
  awarenessMax: { min: 1, max: 64 },
  deadNodeReclaimMs: ageRule,
  packetBytesMax: { min: 1_024, max: packetBytesHardMax },
  broadcastTimeoutMs: timerRule,
  leavePropagateDelayMs: { min: 0, max: timerMsMax },
  reapIntervalMs: timerRule,
  reconnectIntervalMs: timerRule,
  reconnectTimeoutMs: ageRule,
  tombstoneTimeoutMs: ageRule,
  recentIntentTimeoutMs: ageRule,
  eventSlots: { min: 1, max: 65_536 },
  querySlots: { min: 1, max: 65_536 },
  queryTimeoutMult: { min: 1, max: 1_024 },
  userEventBytesMax: { min: 1, max: userEventBytesHardMax },
  queryBytesMax: messageRule,
  queryResponseBytesMax: messageRule,
  broadcastQueueMax: { min: 1, max: 1_000_000 },
  membersMax: { min: 1, max: 1_000_000 },
};

export function resolveTiming(profile: unknown): ProtocolTiming {
  if (typeof profile === 'string') {
    return profiles[parseChoice('profile', profile, ['lan', 'wan', 'local'])];
  }
  if (typeof profile !== 'object' || profile === null) {
    throw optionError('profile', profile, "Give 'lan', 'wan', 'local' or an object of timings.");
  }
  const timing = resolveSettings('profile', profile, profiles.lan, timingRules);
  if (timing.probeTimeoutMs <= timing.probeIntervalMs) return timing;
  const remedy = `Give at most probeIntervalMs (${timing.probeIntervalMs}): a probe ends with its interval.`;
  throw optionError('profile.probeTimeoutMs', timing.probeTimeoutMs, remedy);
}

export function resolveLimits(input: unknown): Limits {
  // `allowedCidrs` and `consults` come from other options, so users cannot set these two fields in `limits`.
  const { allowedCidrs, consults, ...defaults } = defaultLimits;
  return { ...resolveSettings('limits', input, defaults, limitRules), allowedCidrs, consults };
}

/** Validates an object of settings, and fills in its defaults. A setting that is not in `rules` must be a boolean. */
function resolveSettings<Settings extends object>(
  option: string,
  input: unknown,
  defaults: Settings,
  rules: Readonly<Record<string, NumberRule>>,
): Settings {
  const known = Object.keys(defaults);
  const given = fieldsOf(option, input, { known, example: '{ membersMax: 1000 }' });
  const resolved = Object.entries(defaults).map(([name, initial]: [string, unknown]) => {
    const [path, value, rule] = [`${option}.${name}`, given[name] ?? initial, rules[name]];
    return [name, rule === undefined ? parseBoolean(path, value) : parseInteger(path, value, rule)];
  });
  return Object.fromEntries(resolved) as Settings; // Safe: same keys and types as `defaults`.
}
