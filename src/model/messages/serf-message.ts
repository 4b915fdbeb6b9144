/** The types of Serf's messages. On the wire, they travel inside memberlist's user messages. */

import type { CatalogueMessage } from './catalogue-message.ts';
import type { Bytes, Uint64 } from './message.ts';
import type { RefusalReport } from './refusal-report.ts';

/** Announces that `node` has joined, or has cancelled its leave. `time` is from the membership Lamport clock. */
export interface JoinIntent {
  readonly kind: 'join-intent';
  readonly time: Uint64;
  readonly node: string;
}

/** Announces that `node` is leaving, or was forced to leave. With `prune`, receivers remove the node's record. */
export interface LeaveIntent {
  readonly kind: 'leave-intent';
  readonly time: Uint64;
  readonly node: string;
  readonly prune: boolean;
}

/** A group of user events with the same Lamport time, as it is sent in a push/pull. */
export interface EventSlot {
  readonly time: Uint64;
  readonly events: readonly { readonly name: string; readonly payload: Bytes | null }[] | null;
}

/** The state that Serf adds to a push/pull. A push/pull is memberlist's full state exchange. */
export interface SerfState {
  readonly kind: 'serf-state';
  readonly time: Uint64;
  readonly statusTimes: ReadonlyMap<string, Uint64> | null;
  readonly leftMembers: readonly string[] | null;
  readonly eventTime: Uint64;
  readonly events: readonly (EventSlot | null)[] | null;
  readonly queryTime: Uint64;
}

/** A user event. `time` is from the Lamport clock for events. */
export interface UserEventMessage {
  readonly kind: 'user-event';
  readonly time: Uint64;
  readonly name: string;
  readonly payload: Bytes | null;
  readonly coalesce: boolean;
}

/** A query to the cluster. `time` is its Lamport time. Each node starts the timeout when it receives the query. */
export interface Query {
  readonly kind: 'query';
  readonly time: Uint64;
  readonly id: number;
  readonly address: Bytes;
  readonly port: number;
  readonly sourceNode: string;
  readonly filters: readonly Bytes[] | null;
  readonly flags: number;
  readonly relayFactor: number;
  readonly timeoutNs: Uint64;
  readonly name: string;
  readonly payload: Bytes | null;
}

/** A response to a query, or an ack if the `ack` flag is set. It is sent directly to the node that asked. */
export interface QueryResponse {
  readonly kind: 'query-response';
  readonly time: Uint64;
  readonly id: number;
  readonly from: string;
  readonly flags: number;
  readonly payload: Bytes | null;
}

/** The bits of the field `flags` in queries and responses. */
export const queryFlags = { ack: 1, noBroadcast: 2 } as const;

/** A member record, sent as a vote in a name conflict. `status` is Serf's number for the member's status (0 to 4). */
export interface ConflictMember {
  readonly name: string;
  readonly address: Bytes | null;
  readonly port: number;
  readonly tags: ReadonlyMap<string, string> | null;
  readonly status: number;
  readonly protocolMin: number;
  readonly protocolMax: number;
  readonly protocolCurrent: number;
  readonly delegateMin: number;
  readonly delegateMax: number;
  readonly delegateCurrent: number;
}

/** The answer to the query `_serf_conflict`. Its member is `null` if the name is unknown. */
export interface ConflictResponse {
  readonly kind: 'conflict-response';
  readonly member: ConflictMember | null;
}

/** The payload of a query that installs, uses, removes or lists encryption keys. */
export interface KeyRequest {
  readonly kind: 'key-request';
  readonly key: Bytes | null;
}

/** A member's answer to a query about encryption keys. The keys are in base64. */
export interface KeyResponse {
  readonly kind: 'key-response';
  readonly result: boolean;
  readonly message: string;
  readonly keys: readonly string[] | null;
  readonly primaryKey: string;
  /**
   * Folkmoot's addition: whether the member was started with the key that the request for a list names. A member with a
   * keyring file leaves it out.
   */
  readonly wasStartedWith?: boolean | undefined;
}

/** Asks the receiver to forward `message`, a complete Serf message, unchanged to the destination. */
export interface Relay {
  readonly kind: 'relay';
  readonly destinationAddress: Bytes | null;
  readonly destinationPort: number;
  readonly destinationZone: string;
  readonly destinationName: string;
  readonly message: Bytes;
}

/** A message of Serf's layer, or one that Folkmoot adds to that layer. */
export type SerfMessage =
  | JoinIntent
  | LeaveIntent
  | SerfState
  | UserEventMessage
  | Query
  | QueryResponse
  | ConflictResponse
  | KeyRequest
  | KeyResponse
  | Relay
  | CatalogueMessage
  | RefusalReport;

/** A filter that selects which members answer a query. A member must match all filters of the query. */
export type QueryFilter =
  | { readonly kind: 'nodes'; readonly names: readonly string[] }
  | { readonly kind: 'tag'; readonly tag: string; readonly expression: string };
