/** The outputs of an engine: actions that its driver carries out, in order. */

import type { Address } from '../model/address.ts';
import type { OwnerHead } from '../model/catalogue-message.ts';
import type { ErrorRecord } from '../model/error.ts';
import type { Fact } from '../model/fact.ts';
import type { LamportTime } from '../model/lamport.ts';
import type { StreamMessage } from '../model/message.ts';
import type { QueryOutcome } from './query-summary.ts';
import type { DelegateRequest } from './delegate-request.ts';
import type { ExchangeFailure, JoinTarget } from './input.ts';
import type { KeyReport } from './keyring.ts';

/** One address that could not be joined. */
export interface JoinFailure extends ExchangeFailure {
  readonly target: JoinTarget;
}

/** The result of a successful command. */
export type CommandValue =
  | {
      readonly kind: 'join';
      readonly joined: readonly JoinTarget[];
      readonly failures: readonly JoinFailure[];
    }
  /**
   * `complete`: whether all broadcasts were sent as often as planned, instead of being cut short by
   * the broadcast timeout.
   */
  | { readonly kind: 'leave'; readonly complete: boolean }
  /** `known`: whether there was a member of that name. */
  | { readonly kind: 'force-leave'; readonly known: boolean }
  | { readonly kind: 'set-tags' }
  | { readonly kind: 'open-catalogue'; readonly epoch: number }
  /** `complete`: with `awaitSpread`, whether the change was sent as often as planned. */
  | { readonly kind: 'put-services'; readonly version: number; readonly complete: boolean }
  /** The encoded check outputs; `null`: the owner has no such service. */
  | { readonly kind: 'fetch-outputs'; readonly body: Uint8Array | null }
  /** `heads` are the versions that the engine knows now. The driver may not have passed all of them on yet. */
  | { readonly kind: 'sync-catalogue'; readonly heads: readonly OwnerHead[] }
  | { readonly kind: 'user-event'; readonly time: LamportTime }
  | { readonly kind: 'query'; readonly summary: QueryOutcome }
  | { readonly kind: 'end-query' }
  /** Either the time until the ack, or why there was none. */
  | {
      readonly kind: 'ping';
      readonly rttMs: number | undefined;
      readonly fault: ExchangeFailure | undefined;
    }
  /** `isSilent` is false if the member answered, and also if it was not probed. */
  | { readonly kind: 'probe'; readonly isSilent: boolean }
  | { readonly kind: 'keep-gone' }
  | { readonly kind: 'respond' }
  | KeyReport;

/** A received user event. Each is emitted once, in the order in which this node received them. */
export interface ReceivedEvent {
  readonly time: LamportTime;
  readonly name: string;
  readonly payload: Uint8Array;
  readonly coalesce: boolean;
  /** When it was received, in milliseconds of the node's clock. */
  readonly at: number;
}

/** A query to be answered before `deadlineAt`. */
export interface ReceivedQuery {
  /** The id for the `respond` command. */
  readonly id: number;
  readonly time: LamportTime;
  readonly name: string;
  readonly payload: Uint8Array;
  /** The name of the asking node. */
  readonly from: string;
  readonly deadlineAt: number;
}

/** How a command ended. */
export type CommandResult =
  | { readonly ok: true; readonly value: CommandValue }
  | { readonly ok: false; readonly error: ErrorRecord };

/** A log message, which the driver writes. */
export interface Note {
  readonly level: 'debug' | 'info' | 'warn' | 'error';
  readonly text: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

export type Output =
  /**
   * Send a packet: a message or compound, not yet compressed, encrypted or labelled. `checksum`:
   * whether the receiver is known to understand checksums.
   */
  | {
      readonly kind: 'send';
      readonly to: Address;
      readonly message: Uint8Array;
      readonly checksum: boolean;
    }
  /**
   * Dial and write `request`. If `expectsReply`, read one message. Then report `exchange-replied` or `exchange-failed`
   * with the same number. If no reply is expected, only a failure is reported. With `tether`, keep the connection open
   * under that number if the reply accepts the tether (`holdsTether`).
   */
  | {
      readonly kind: 'exchange';
      readonly exchange: number;
      readonly to: Address;
      readonly request: StreamMessage;
      readonly expectsReply: boolean;
      readonly timeoutMs: number;
      readonly tether?: number;
    }
  /** Write the reply to a `stream-request` (`null`: none) and close, or keep the stream open as `tether`. */
  | {
      readonly kind: 'stream-reply';
      readonly stream: number;
      readonly message: StreamMessage | null;
      readonly tether?: number;
    }
  /**
   * Release a tether and notify the other side. Has no effect on a tether that is closed already.
   */
  | { readonly kind: 'release-tether'; readonly tether: number }
  | { readonly kind: 'fact'; readonly fact: Fact }
  | { readonly kind: 'user-event'; readonly event: ReceivedEvent }
  | { readonly kind: 'query'; readonly query: ReceivedQuery }
  /** The query of command `id` was sent and is running. */
  | { readonly kind: 'query-asked'; readonly id: number }
  /** An ack (`payload` undefined) or a response to the query of command `id`. */
  | {
      readonly kind: 'query-progress';
      readonly id: number;
      readonly from: string;
      readonly payload: Uint8Array | undefined;
    }
  | { readonly kind: 'answered'; readonly id: number; readonly result: CommandResult }
  /** This node lost its name in a vote: shut it down, without a leave. */
  | {
      readonly kind: 'name-lost';
      readonly matching: number;
      readonly responses: number;
    }
  /** Ask the user's delegate; the verdict comes back as a `verdict` input of the same id. */
  | { readonly kind: 'consult'; readonly id: number; readonly consultation: DelegateRequest }
  /**
   * This process was suspended for `forMs`. Emitted after the outputs for data that arrived in the
   * meantime.
   */
  | { readonly kind: 'paused'; readonly forMs: number; readonly at: number }
  /**
   * The services of this owner changed. The driver reads them from the engine when it passes the
   * change on.
   */
  | { readonly kind: 'catalogue-changed'; readonly owner: string }
  /**
   * Collect the check outputs of this node's service `id`; the answer is a `check-outputs` input of
   * the same `stream`.
   */
  | { readonly kind: 'outputs-wanted'; readonly stream: number; readonly id: string }
  | { readonly kind: 'note'; readonly note: Note };
