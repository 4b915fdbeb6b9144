/** The options of an engine, already resolved and validated. */

import type { CatalogueStart } from '../catalogue/settings.ts';
import type { Address, Cidr } from '../model/address.ts';
import type { Member, Tags } from '../model/member.ts';
import type { LamportTime } from '../model/lamport.ts';
import type { ConsulPool } from './consul-pool.ts';
import type { DelegateSettings } from './delegate-request.ts';

/** The timing and fan-out of the protocol: what a profile (lan, wan, local) sets. */
export interface ProtocolTiming {
  /** How often a random member is probed, scaled by local health. */
  readonly probeIntervalMs: number;
  /** How long a probe waits for the answer before it asks others. */
  readonly probeTimeoutMs: number;
  /** How many other members are asked to probe indirectly. */
  readonly indirectChecks: number;
  /** How often broadcasts are gossiped. */
  readonly gossipIntervalMs: number;
  /** To how many members at a time. */
  readonly gossipNodes: number;
  /** How long failed members still receive gossip, and are remembered by SWIM. */
  readonly gossipToTheDeadMs: number;
  /** A broadcast is sent `retransmitMult × ceil(log10(n + 1))` times. */
  readonly retransmitMult: number;
  /** A suspicion lasts at least `suspicionMult × max(1, log10 n) × probeIntervalMs`. */
  readonly suspicionMult: number;
  /** A suspicion that nobody confirms lasts this many times as long; confirmations shorten it. */
  readonly suspicionMaxTimeoutMult: number;
  /** How often the whole state is exchanged with a random member, less often among more than 32; 0: never. */
  readonly pushPullIntervalMs: number;
  /** How long dialling, and each exchange on a stream, may take. */
  readonly streamTimeoutMs: number;
}

/** Limits and switches beside the timing. Every field has a default in `profiles`. */
export interface ProtocolLimits {
  /** Local health is 0 to one less than this; the probe interval is multiplied by it plus 1. */
  readonly awarenessMax: number;
  /** Whether broadcasts are sent at once instead of at the next gossip interval. */
  readonly gossipAtOnce: boolean;
  /**
   * Whether an unanswered probe is also tried on a stream, for networks that only lose UDP packets.
   */
  readonly streamProbes: boolean;
  /**
   * After this long, a failed member's name may come back at another address without a look at the
   * old one; 0: never.
   */
  readonly deadNodeReclaimMs: number;
  /** Networks that members may belong to; empty: all. */
  readonly allowedCidrs: readonly Cidr[];
  /** Bytes of a packet, with what label and keys add; what does not fit goes into the next one. */
  readonly packetBytesMax: number;
  /** Bytes that label and encryption add to a packet. */
  readonly packetOverheadBytes: number;
  /**
   * How long leave, force-leave and changes of tags wait for their broadcast; then a leave goes on,
   * and the others are `ERR_TIMEOUT`.
   */
  readonly broadcastTimeoutMs: number;
  /** How long a leaving node still answers others after its broadcast. */
  readonly leavePropagateDelayMs: number;
  /** How often members and intents that are too old are looked for. */
  readonly reapIntervalMs: number;
  /** How often a failed member is tried again. */
  readonly reconnectIntervalMs: number;
  /** How long a failed member is kept. */
  readonly reconnectTimeoutMs: number;
  /** How long a member that left is kept. */
  readonly tombstoneTimeoutMs: number;
  /** How long an intent for an unknown member is kept. */
  readonly recentIntentTimeoutMs: number;
  /** Lamport times of user events that are remembered; older events count as seen. */
  readonly eventSlots: number;
  /** Lamport times of queries that are remembered; older queries count as seen. */
  readonly querySlots: number;
  /** A query lasts `gossipIntervalMs × queryTimeoutMult × ceil(log10(n + 1))` by default. */
  readonly queryTimeoutMult: number;
  /** Bytes of an encoded user event; a larger one is `ERR_EVENT_SIZE`. */
  readonly userEventBytesMax: number;
  /** Bytes of an encoded query (`ERR_QUERY_SIZE`). */
  readonly queryBytesMax: number;
  /** Bytes of an encoded response (`ERR_RESPONSE_SIZE`). */
  readonly queryResponseBytesMax: number;
  /**
   * Messages in each of the four gossip queues; beyond this, the most-sent one is dropped, as in
   * Serf.
   */
  readonly broadcastQueueMax: number;
  /** Members known at once, dead ones included; more are dropped and counted (`overload`). */
  readonly membersMax: number;
  /** Whether nodes exchange network coordinates in acks. */
  readonly coordinates: boolean;
  /** Whether a conflict between two nodes of one name is resolved by a vote. */
  readonly nameConflictResolution: boolean;
  /** Whether idle connections to other Folkmoot nodes reveal a dead process at once. */
  readonly tethers: boolean;
  /** Which decisions are left to the user's delegates. */
  readonly consults: DelegateSettings;
}

/** The Lamport clocks of a node: of intents, of user events, of queries. */
export interface Clocks {
  readonly memberTime: LamportTime;
  readonly eventTime: LamportTime;
  readonly queryTime: LamportTime;
}

/** The state from which an engine resumes the work of another one. */
export interface Checkpoint extends Clocks {
  readonly members: readonly Member[];
  /** Whether the whole cluster has this state, so that nothing is announced or fetched. Only a simulation knows that. */
  readonly isCurrent?: boolean;
}

export interface EngineOptions extends ProtocolTiming, ProtocolLimits {
  readonly name: string;
  /** Where others reach this node. */
  readonly advertise: Address;
  readonly tags: Tags;
  /** The pool of Consul in which this node is; only its members are joined. */
  readonly consulPool?: ConsulPool;
  /**
   * The last known state, after a crash of the driver. The engine then starts with a higher
   * incarnation.
   */
  readonly resume?: Checkpoint;
  /** Opens the catalogue of services from the start; `tags` must have the capability already. */
  readonly catalogue?: CatalogueStart;
  /** The clocks of an earlier process of this node; the new ones start there or later. */
  readonly startClocks?: Clocks;
}
