/** The interface between an RPC server and its backend, which is a node or an agent. */

import type { Observable } from 'rxjs';

import type { Coordinate } from '../../coordinates/coordinate.ts';
import type { Member } from '../../model/member.ts';
import type { BackendKeyReport } from './answers.ts';
import type { LogLevel } from './log-level.ts';
import type { MemberEventKind } from './event-filter.ts';

/** The events that RPC streams carry. Member events and coalescable user events are grouped, as in Serf. */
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
      /** Responds to the query. If this fails, the client receives the error's message. */
      respond(payload: Uint8Array): Promise<void>;
    };

export interface BackendQuery {
  readonly name: string;
  readonly payload: Uint8Array;
  readonly nodes: readonly string[];
  readonly tags: ReadonlyMap<string, string>;
  readonly requestAck: boolean;
  readonly relayFactor: number;
  /** `undefined`: the default timeout. */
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
  /** Increases with every change of `members`, so that the server can cache their encoding. */
  readonly revision: number;
  /** A changed member must be a new object, because the server caches the encoding of each object. */
  members(): Iterable<Member>;
  /** Resolves to the number of members that were reached. */
  join(addresses: readonly string[], replay: boolean): Promise<number>;
  /**
   * Resolves when the node has left. The server then responds to the client and calls `shutdown`,
   * even if leaving has failed.
   */
  leave(): Promise<void>;
  shutdown(): void;
  forceLeave(name: string, prune: boolean): Promise<void>;
  /** Deletes the tags in `remove` first, and then sets the tags in `set`. */
  updateTags(set: ReadonlyMap<string, string>, remove: readonly string[]): Promise<void>;
  emit(name: string, payload: Uint8Array, coalesce: boolean): Promise<void>;
  /** Rejects if the query could not be sent. The observable completes when the query is over. */
  query(query: BackendQuery): Promise<Observable<BackendAnswer>>;
  keys(operation: 'install' | 'use' | 'remove' | 'list', key: string): Promise<BackendKeyReport>;
  stats(): Promise<ReadonlyMap<string, ReadonlyMap<string, string>>>;
  coordinate(name: string): Promise<Coordinate | undefined>;
  readonly event$: Observable<AgentEvent>;
  /** Emits the latest log lines of at least this level, and then new lines as they are logged. */
  monitor(level: LogLevel): Observable<string>;
}
