/** The valid ranges of the protocol's numeric options, for `createNode` and for an agent's configuration. */

import type { ProtocolTiming } from '../core/options.ts';
import { userEventBytesHardMax } from '../model/message-bounds.ts';
import { timerMsMax } from '../model/timer.ts';
import type { NumberRule } from '../model/parse-option.ts';
import type { defaultLimits } from './profiles.ts';

/** Maximum of the durations that are not used for timers, and so may exceed a timer's limit: ten years. */
const ageMsMax = 10 * 365 * 24 * 60 * 60 * 1_000;
/** Maximum size of a packet: the size of the largest UDP datagram, minus room for headers. */
export const packetBytesHardMax = 65_000;

const timerRule: NumberRule = { min: 1, max: timerMsMax };
const ageRule: NumberRule = { min: 0, max: ageMsMax };
const messageRule: NumberRule = { min: 1, max: packetBytesHardMax };

/** The ranges of the fields of `profile`. */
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

/** The ranges of the numeric fields of `limits`. */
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
