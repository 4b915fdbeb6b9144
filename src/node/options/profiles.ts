/** The defaults: memberlist's three timing profiles, and Serf's values for everything else. */

import type { ProtocolLimits, ProtocolTiming } from '../../core/options.ts';

/** The names of the built-in profiles. */
export type ProfileName = 'lan' | 'wan' | 'local';

const lan: ProtocolTiming = {
  probeIntervalMs: 1_000,
  probeTimeoutMs: 500,
  indirectChecks: 3,
  gossipIntervalMs: 200,
  gossipNodes: 3,
  gossipToTheDeadMs: 30_000,
  retransmitMult: 4,
  suspicionMult: 4,
  suspicionMaxTimeoutMult: 6,
  pushPullIntervalMs: 30_000,
  streamTimeoutMs: 10_000,
};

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

const dayMs = 24 * 60 * 60 * 1_000;

/** The defaults of the option `limits`. Where Serf has the same setting, the value is Serf's. */
export const defaultLimits: Omit<ProtocolLimits, 'packetOverheadBytes'> = Object.freeze({
  awarenessMax: 8,
  gossipAtOnce: true,
  streamProbes: true,
  deadNodeReclaimMs: 0,
  allowedCidrs: [],
  packetBytesMax: 1_400,
  broadcastTimeoutMs: 5_000,
  leavePropagateDelayMs: 1_000,
  reapIntervalMs: 15_000,
  reconnectIntervalMs: 30_000,
  reconnectTimeoutMs: dayMs,
  tombstoneTimeoutMs: dayMs,
  recentIntentTimeoutMs: 5 * 60 * 1_000,
  eventSlots: 512,
  querySlots: 512,
  queryTimeoutMult: 16,
  userEventBytesMax: 512,
  queryBytesMax: 1_024,
  queryResponseBytesMax: 1_024,
  broadcastQueueMax: 4_096,
  membersMax: 100_000,
  coordinates: true,
  nameConflictResolution: true,
  tethers: true,
  consults: Object.freeze({ merge: false, alive: false, timeoutMs: 5_000, acceptOnTimeout: false }),
});

/**
 * Default size of the UDP receive buffer. Packets wait in this buffer while the process is paused. The buffer holds
 * 2,000 full packets, which is enough for a pause of about 2.5 s.
 */
export const receiveBufferBytesDefault = 4 * 1024 * 1024;
