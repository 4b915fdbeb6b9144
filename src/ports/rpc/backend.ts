/** The interface between an RPC server and its backend, which is a node or an agent. */

import type { Observable } from 'rxjs';

import type { Coordinate } from '../../coordinates/coordinate.ts';
import type { Member } from '../../model/members/member.ts';
import type { BackendKeyReport } from './answers.ts';
import type { LogLevel } from './log-level.ts';
import type { MemberEventKind } from './event-filter.ts';

/**
 * An event on an RPC stream. As in Serf, member events are coalesced. User events are coalesced only if their
 * `coalesce` flag is set.
 */
export type AgentEvent =
  | { readonly kind: MemberEventKind; readonly members: readonly Member[] }
  | {
      readonly kind: 'user';
      readonly time: number;
      readonly name: string;
      readonly payload: Uint8Array;
      readonly coalesce: boolean;
    }
  | {
      readonly kind: 'query';
      readonly time: number;
      readonly name: string;
      readonly payload: Uint8Array;
      /** The deadline of the query in milliseconds, on the clock of `processNow()`. */
      readonly deadlineAt: number;
      /** Responds to the query. If this method rejects, the client receives the error's message. */
      respond(payload: Uint8Array): Promise<void>;
    };

/** A query that an RPC client has asked the backend to send. */
export interface BackendQuery {
  readonly name: string;
  readonly payload: Uint8Array;
  readonly nodes: readonly string[];
  readonly tags: ReadonlyMap<string, string>;
  readonly requestAck: boolean;
  readonly relayFactor: number;
  /** The timeout of the query. `undefined` selects the default timeout. */
  readonly timeoutMs: number | undefined;
  readonly signal: AbortSignal;
}

/** An ack or a response to a query. The `payload` of an ack is null. */
export interface BackendAnswer {
  readonly kind: 'ack' | 'response';
  readonly from: string;
  readonly payload: Uint8Array | null;
}

/** The backend of an RPC server. If a method rejects, the client receives the error's message. */
export interface RpcBackend {
  /** A counter that increases whenever `members` changes, so that the server can cache the encoded member list. */
  readonly revision: number;
  /**
   * Lists the members. The server caches the encoded form of each `Member` object. So when a member changes, this
   * method must return a new object for that member.
   */
  members(): Iterable<Member>;
  /** Joins the cluster through these addresses. Resolves to the number of members that were reached. */
  join(addresses: readonly string[], replay: boolean): Promise<number>;
  /** Leaves the cluster. Afterwards, the server calls `shutdown` and responds to the client, even if leaving failed. */
  leave(): Promise<void>;
  shutdown(): void;
  forceLeave(name: string, prune: boolean): Promise<void>;
  /** Deletes the tags in `remove` first, and then sets the tags in `set`. */
  updateTags(set: ReadonlyMap<string, string>, remove: readonly string[]): Promise<void>;
  emit(name: string, payload: Uint8Array, coalesce: boolean): Promise<void>;
  /** Sends a query, and rejects if it cannot be sent. The observable of answers completes when the query is over. */
  query(query: BackendQuery): Promise<Observable<BackendAnswer>>;
  keys(operation: 'install' | 'use' | 'remove' | 'list', key: string): Promise<BackendKeyReport>;
  stats(): Promise<ReadonlyMap<string, ReadonlyMap<string, string>>>;
  coordinate(name: string): Promise<Coordinate | undefined>;
  readonly event$: Observable<AgentEvent>;
  /** Emits the latest log lines, and then each new line. Lines below `level` are skipped. */
  monitor(level: LogLevel): Observable<string>;
}
