/** The table of the option `limits`. Where Serf has the same setting, the default is Serf's. */

import { packetBytesDefault } from '../../model/messages/batch-size.ts';
import type { ProtocolLimits } from '../../core/options.ts';
import { userEventBytesHardMax } from '../../model/messages/message-bounds.ts';
import { boolean, duration, integer } from '../../options/option-table.ts';
import type { OptionTable } from '../../options/option-table.ts';
import { timerMsMax } from '../../utils/timer.ts';

/** The type of the option `limits`: any subset of the node's limits. */
export type LimitsInput = Partial<
  Omit<ProtocolLimits, 'packetOverheadBytes' | 'allowedCidrs' | 'consults'>
>;

/** Maximum size of a packet: the size of the largest UDP datagram, minus room for headers. */
export const packetBytesHardMax = 65_000;

export const packetBytesHardMin = 1_024;

const dayMs = 24 * 60 * 60 * 1_000;

/** The range of a duration that starts a timer. */
export const timerRange = { min: 1, max: timerMsMax };
/** The range of a duration that starts no timer: up to ten years. */
export const ageRange = { min: 0, max: 10 * 365 * dayMs };

export const limitOptions = {
  awarenessMax: {
    ...integer(8, { min: 1, max: 64 }),
    agent: {
      key: 'awareness_max',
      help: 'maximum factor by which an unhealthy node slows down its probes',
    },
  },
  gossipAtOnce: boolean(true),
  streamProbes: boolean(true),
  deadNodeReclaimMs: {
    ...duration(0, ageRange),
    agent: {
      key: 'dead_node_reclaim',
      help: "time after which another address may take a failed member's name; 0: never",
    },
  },
  packetBytesMax: {
    ...integer(packetBytesDefault, { min: packetBytesHardMin, max: packetBytesHardMax }),
    agent: { key: 'packet_bytes_max', help: 'maximum size of a UDP packet, in bytes' },
  },
  broadcastTimeoutMs: {
    ...duration(5_000, timerRange),
    agent: {
      key: 'broadcast_timeout',
      flag: 'broadcast-timeout',
      inSerf: true,
      range: { min: 1_000, max: timerMsMax },
      help: 'timeout for broadcasting a leave or a tag change',
    },
  },
  leavePropagateDelayMs: {
    ...duration(1_000, { min: 0, max: timerMsMax }),
    agent: {
      key: 'leave_propagate_delay',
      help: 'how long a node stays after it has announced its leave',
    },
  },
  reapIntervalMs: {
    ...duration(15_000, timerRange),
    agent: { key: 'reap_interval', help: 'how often expired members are removed from the list' },
  },
  reconnectIntervalMs: {
    ...duration(30_000, timerRange),
    agent: {
      key: 'reconnect_interval',
      inSerf: true,
      help: 'time between attempts to reconnect to failed members',
    },
  },
  reconnectTimeoutMs: {
    ...duration(dayMs, ageRange),
    agent: {
      key: 'reconnect_timeout',
      inSerf: true,
      help: 'how long a failed member stays in the list',
    },
  },
  tombstoneTimeoutMs: {
    ...duration(dayMs, ageRange),
    agent: {
      key: 'tombstone_timeout',
      inSerf: true,
      help: 'how long a member that has left stays in the list',
    },
  },
  recentIntentTimeoutMs: {
    ...duration(5 * 60_000, ageRange),
    agent: {
      key: 'recent_intent_timeout',
      help: 'how long a join or leave intent for an unknown member is kept',
    },
  },
  eventSlots: {
    ...integer(512, { min: 1, max: 65_536 }),
    agent: { key: 'event_slots', help: 'for how many Lamport times user events are remembered' },
  },
  querySlots: {
    ...integer(512, { min: 1, max: 65_536 }),
    agent: { key: 'query_slots', help: 'for how many Lamport times queries are remembered' },
  },
  queryTimeoutMult: {
    ...integer(16, { min: 1, max: 1_024 }),
    agent: { key: 'query_timeout_mult', help: 'multiplier for the default timeout of a query' },
  },
  userEventBytesMax: {
    ...integer(512, { min: 1, max: userEventBytesHardMax }),
    agent: {
      key: 'user_event_size_limit',
      inSerf: true,
      help: 'maximum size of a user event, in bytes',
    },
  },
  queryBytesMax: {
    ...integer(1_024, { min: 1, max: packetBytesHardMax }),
    agent: { key: 'query_size_limit', inSerf: true, help: 'maximum size of a query, in bytes' },
  },
  queryResponseBytesMax: {
    ...integer(1_024, { min: 1, max: packetBytesHardMax }),
    agent: {
      key: 'query_response_size_limit',
      inSerf: true,
      help: 'maximum size of a query response, in bytes',
    },
  },
  broadcastQueueMax: {
    ...integer(4_096, { min: 1, max: 1_000_000 }),
    agent: {
      key: 'broadcast_queue_max',
      help: 'maximum number of messages that wait to be gossiped',
    },
  },
  membersMax: {
    ...integer(100_000, { min: 1, max: 1_000_000 }),
    agent: { key: 'members_max', help: 'maximum number of known members' },
  },
  coordinates: {
    ...boolean(true),
    agent: {
      key: 'disable_coordinates',
      inSerf: true,
      isNegated: true,
      help: 'do not compute network coordinates',
    },
  },
  nameConflictResolution: {
    ...boolean(true),
    agent: {
      key: 'disable_name_resolution',
      inSerf: true,
      isNegated: true,
      help: 'do not hold a vote when two members claim the same name',
    },
  },
  tethers: {
    ...boolean(true),
    agent: {
      key: 'disable_tethers',
      isNegated: true,
      help: 'do not use idle TCP connections to detect crashed members',
    },
  },
} as const satisfies OptionTable<LimitsInput>;
