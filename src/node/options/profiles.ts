/** The option `profile` with memberlist's three timing profiles, and the defaults of a node's sizes. */

import type { ProtocolLimits, ProtocolTiming } from '../../core/options.ts';
import { optionError } from '../../options/option-error.ts';
import { duration, integer, parseOptions, readOptions } from '../../options/option-table.ts';
import type { OptionTable } from '../../options/option-table.ts';
import { parseChoice } from '../../options/parse-option.ts';
import { timerMsMax } from '../../utils/timer.ts';
import { ageRange, limitOptions, timerRange } from './limits.ts';

/** The names of the built-in profiles. */
export type ProfileName = 'lan' | 'wan' | 'local';

/** The table of the option `profile`. Its defaults are the profile `lan`. */
const timingOptions = {
  probeIntervalMs: duration(1_000, timerRange),
  probeTimeoutMs: duration(500, timerRange),
  indirectChecks: integer(3, { min: 0, max: 64 }),
  gossipIntervalMs: duration(200, timerRange),
  gossipNodes: integer(3, { min: 0, max: 64 }),
  gossipToTheDeadMs: duration(30_000, ageRange),
  retransmitMult: integer(4, { min: 1, max: 64 }),
  suspicionMult: integer(4, { min: 1, max: 64 }),
  suspicionMaxTimeoutMult: integer(6, { min: 1, max: 64 }),
  pushPullIntervalMs: duration(30_000, { min: 0, max: timerMsMax }),
  streamTimeoutMs: duration(10_000, timerRange),
} satisfies OptionTable<ProtocolTiming>;

const lan: ProtocolTiming = readOptions(timingOptions, {});

const wan: ProtocolTiming = {
  ...lan,
  probeIntervalMs: 5_000,
  probeTimeoutMs: 3_000,
  gossipIntervalMs: 500,
  gossipNodes: 4,
  gossipToTheDeadMs: 60_000,
  suspicionMult: 6,
  pushPullIntervalMs: 60_000,
  streamTimeoutMs: 30_000,
};

const local: ProtocolTiming = {
  ...lan,
  probeTimeoutMs: 200,
  indirectChecks: 1,
  gossipIntervalMs: 100,
  gossipToTheDeadMs: 15_000,
  retransmitMult: 2,
  suspicionMult: 3,
  pushPullIntervalMs: 15_000,
  streamTimeoutMs: 1_000,
};

/**
 * The timing profiles of memberlist. `lan` is the default, for machines in one network. `wan` is for latencies of
 * hundreds of milliseconds. `local` is for processes on one machine. Use the same profile on all members, because a
 * node with shorter timeouts would suspect the others.
 */
export const profiles: Readonly<Record<ProfileName, ProtocolTiming>> = Object.freeze({
  lan: Object.freeze(lan),
  wan: Object.freeze(wan),
  local: Object.freeze(local),
});

/** Parses the name of a profile, or an object of timings. */
export function parseProfile(option: string, profile: unknown): ProtocolTiming {
  if (typeof profile === 'string') {
    return profiles[parseChoice(option, profile, ['lan', 'wan', 'local'])];
  }
  if (typeof profile !== 'object' || profile === null) {
    throw optionError(option, profile, "Give 'lan', 'wan', 'local' or an object of timings.");
  }
  const timing = parseOptions(timingOptions, profile, option);
  if (timing.probeTimeoutMs <= timing.probeIntervalMs) return timing;
  const remedy = `Give at most probeIntervalMs (${timing.probeIntervalMs}): a probe ends with its interval.`;
  throw optionError(`${option}.probeTimeoutMs`, timing.probeTimeoutMs, remedy);
}

/**
 * The defaults of the option `limits`, as docs/operations/LIMITS.md lists them. Where Serf has the same setting, the
 * value is Serf's.
 */
export const defaultLimits: Omit<ProtocolLimits, 'packetOverheadBytes'> = Object.freeze({
  ...readOptions(limitOptions, {}),
  allowedCidrs: [],
  consults: Object.freeze({ merge: false, alive: false, timeoutMs: 5_000, acceptOnTimeout: false }),
});

/**
 * Default size of the UDP receive buffer. Packets wait in this buffer while the process is paused. The buffer holds
 * 2,000 full packets, which is enough for a pause of about 2.5 s.
 */
export const receiveBufferBytesDefault = 4 * 1024 * 1024;
