/**
 * The messages between the main thread and an engine's thread. All are plain data. Most messages from the engine are
 * encoded by {@link ./port-codec.ts}. Messages to the engine are cloned.
 * Processes that share a node also use these messages. If you change a message, check whether the version in
 * `sharing/protocol.ts` must increase.
 */

import type {
  CheckRun,
  CheckRunResult,
  Expiry,
  RegistrarReply,
  RegistrarRequest,
} from '../../checks/registrar-protocol.ts';
import type { CoordinateView } from '../../coordinates/proximity.ts';
import type { Verdict } from '../../core/membership/delegate-request.ts';
import type { Command, JoinTarget } from '../../core/input.ts';
import type { Checkpoint, Clocks } from '../../core/options.ts';
import type { CommandResult, Note, Output } from '../../core/output.ts';
import type { Address } from '../../model/addresses/address.ts';
import type { OwnerDelta } from '../../model/messages/catalogue-message.ts';
import type { ErrorRecord } from '../../model/error.ts';
import type { Fact } from '../../model/members/fact.ts';
import type { DriverStats } from '../runtime.ts';

export const factsPerBatchMax = 256;

/** Maximum number of messages in one batch. {@link EngineMessage} lists the kinds of message. */
export const messagesPerBatchMax = 256;

/** Maximum number of batches that the engine has sent but the main thread has not yet acknowledged. */
export const batchesUntakenMax = 16;

/**
 * Maximum number of unacknowledged member changes, per cluster member. In a large cluster, member changes are allowed
 * to fill more than `batchesUntakenMax` batches. Otherwise the engine would often have to drop a burst of changes and
 * send the full state.
 */
export const factsUntakenPerMember = 4;

/** Maximum number of a runtime's pending requests of one kind, such as commands. Further requests fail with `ERR_OVERLOAD`. */
export const requestsPendingMax = 1024;

/** The engine's outputs for the node's user, except for facts. */
export type EngineMessage = Extract<
  Output,
  {
    readonly kind:
      | 'user-event'
      | 'events-missed'
      | 'query'
      | 'query-asked'
      | 'query-progress'
      | 'consult'
      | 'paused';
  }
>;

/** A message and its position in a batch. `facts` counts the member changes that come before the message. */
export interface PositionedMessage {
  readonly facts: number;
  readonly message: EngineMessage;
}

export interface CommandResponse {
  readonly id: number;
  readonly result: CommandResult;
}

export interface RegistrarResponse {
  readonly id: number;
  readonly reply: RegistrarReply;
}

/** The service updates in a batch. The main thread handles the fields below from top to bottom. */
export interface RegistryUpdates {
  /** The service changes since the previous batch. There is at most one list of changes per member. */
  readonly catalogue: readonly OwnerDelta[];
  readonly expiries: readonly Expiry[];
  /** The health check functions that are due to run. Only the main thread can call these functions. */
  readonly runs: readonly CheckRun[];
  readonly replies: readonly RegistrarResponse[];
}

/**
 * The engine's outputs since the previous batch. The main thread acknowledges each batch through {@link Receipts}. The
 * order of delivery is: the full state (if present), then member changes and messages, then service updates, and
 * finally command results.
 */
export interface Batch {
  readonly kind: 'batch';
  /** The sequence number of the batch. The first batch has the number 1. */
  readonly number: number;
  readonly checkpoint: Checkpoint | undefined;
  readonly facts: readonly Fact[];
  readonly messages: readonly PositionedMessage[];
  readonly clocks: Clocks;
  readonly registry: RegistryUpdates | undefined;
  readonly answers: readonly CommandResponse[];
  readonly notes: readonly Note[];
  readonly nameLost: { readonly matching: number; readonly responses: number } | undefined;
}

/** Messages from the engine. */
export type ToHost =
  | Batch
  /** The engine has started. This message follows the first batch, which contains the initial state. */
  | {
      readonly kind: 'started';
      readonly bound: Address;
      readonly advertised: Address;
      /** The members in the snapshot file. Absent if the node has no snapshot file. */
      readonly remembered?: readonly JoinTarget[];
    }
  /** A restarted engine asks the main thread to release the gossip port. The main thread answers `port-free`. */
  | { readonly kind: 'port-wanted' }
  | { readonly kind: 'stats'; readonly id: number; readonly stats: DriverStats }
  | {
      readonly kind: 'coordinates';
      readonly id: number;
      readonly coordinates: CoordinateView;
    }
  /**
   * The engine's recorded inputs. `bytes` is undefined if recording is off. After a crash, the engine's thread sends
   * this message without a request. In that case, `id` is 0.
   */
  | {
      readonly kind: 'recording';
      readonly id: number;
      readonly bytes: Uint8Array | undefined;
    }
  /**
   * The keys after a keyring change. The main thread stores them, to pass them to a restarted engine. `version` is the
   * number of keyring changes so far. `version` and `configured` are set only if several processes share the node.
   */
  | {
      readonly kind: 'keys';
      readonly keys: readonly Uint8Array[];
      readonly version?: number;
      readonly configured?: readonly Uint8Array[] | undefined;
    };

export type ToEngine =
  | { readonly kind: 'command'; readonly id: number; readonly command: Command }
  | { readonly kind: 'verdict'; readonly consult: number; readonly verdict: Verdict }
  | { readonly kind: 'stats'; readonly id: number }
  /** Asks for the network coordinates of the members in `names`, or of all members if `names` is absent. */
  | {
      readonly kind: 'coordinates';
      readonly id: number;
      readonly names: readonly string[] | undefined;
    }
  | { readonly kind: 'recording'; readonly id: number }
  /** A request to the registrar, which manages local services. The resulting changes are sent before the reply. */
  | { readonly kind: 'registrar'; readonly id: number; readonly request: RegistrarRequest }
  /** The result of a health check function that ran on the main thread. */
  | { readonly kind: 'check-ran'; readonly result: CheckRunResult }
  /** The main thread acknowledged a batch. Sent only if the engine asked to be notified. See {@link Receipts}. */
  | { readonly kind: 'taken' }
  /** The main thread has released the gossip port, so the engine can bind the port. */
  | { readonly kind: 'port-free' }
  /** Tells the engine's thread to close its sockets, and then to close the message port. */
  | { readonly kind: 'close' };

/** The process is exiting. Its main thread is blocked until the engine's thread has left the cluster and set `done`. */
export interface ExitNotice {
  readonly kind: 'exit';
  readonly done: Int32Array;
}

/** The result of starting an engine. The error is plain data, because cloning an `Error` loses its class and code. */
export type StartResult =
  { readonly ok: true } | { readonly ok: false; readonly error: ErrorRecord };
