/** The parts of the engine's context that each kind of rule needs. Only the engine itself has the whole, writable context. */

import type { Context } from './context.ts';
import type { StepScope } from './step-scope.ts';

export type Reads<Field extends keyof Context> = Readonly<Pick<Context, Field>>;

/** A function that assigns a field names it with this type. */
export type Writes<Field extends keyof Context> = Pick<Context, Field>;

/** Reads the member list, and produces outputs. */
export type ViewScope = Reads<
  | keyof StepScope
  | 'codec'
  | 'tally'
  | 'note'
  | 'drop'
  | 'exchanges'
  | 'members'
  | 'census'
  | 'self'
  | 'isSelf'
  | 'hasPeers'
  | 'localState'
>;

/** Queues and sends broadcasts. */
export type GossipScope = ViewScope &
  Reads<'broadcasts' | 'ring' | 'sentEvents' | 'gossipBytesMax'>;

/** Pings a node, and changes no member. */
export type PingScope = ViewScope & Reads<'pings' | 'roundTrips' | 'addressBytes'>;

/** Probes a node, also through relays, and changes no member. */
export type ProbeScope = GossipScope & PingScope;

export type EventScope = GossipScope &
  Reads<
    | 'eventClock'
    | 'events'
    | 'earlyEvents'
    | 'deferredEvents'
    | 'eventGaps'
    | 'eventCopies'
    | 'broadcastBytesMax'
    | 'hasMerged'
  >;

export type QueryScope = GossipScope & Reads<'queryClock' | 'addressBytes' | 'tags' | 'keyring'>;

/** Applies Serf's rules, which order intents by Lamport time. */
export type SerfScope = GossipScope &
  Reads<
    | 'emit'
    | 'memberClock'
    | 'recentIntents'
    | 'pendingPrunes'
    | 'keepGoneMs'
    | 'isLeaveRefutationPending'
  >;

/** Applies SWIM's rules, whose results Serf's rules take up. */
export type SwimScope = SerfScope &
  Reads<
    | 'suspicions'
    | 'tombstones'
    | 'awareness'
    | 'flapDamping'
    | 'reach'
    | 'refutations'
    | 'delegateCalls'
    | 'conflictingAlives'
    | 'conflictingAddress'
    | 'tags'
    | 'meta'
    | 'capability'
  >;

/** Pings a member, and accuses it if it is silent. */
export type DetectionScope = SwimScope & PingScope & Reads<'coordinates' | 'reconnectHints'>;

/** Replicates services, and announces them in this node's tags. */
export type CatalogueScope = SwimScope & Reads<'eventClock'> & Writes<'capability' | 'onFact'>;

/** For what reaches most of the rules: packets, commands and push/pulls. */
export type EngineScope = Readonly<Context>;
