/**
 * The messages between the main thread and an engine's thread, all of them plain data. {@link ./port-codec.ts} encodes
 * the messages from the engine; messages to the engine are cloned. Processes that share a node exchange the same
 * messages, so a change may need a new version in `sharing/protocol.ts`.
 */

import type {
  CheckRun,
  CheckRunResult,
  Expiry,
  RegistrarReply,
  RegistrarRequest,
} from '../checks/registrar-protocol.ts';
import type { CoordinateView } from '../coordinates/proximity.ts';
import type { Verdict } from '../core/delegate-request.ts';
import type { Command, JoinTarget } from '../core/input.ts';
import type { Checkpoint, Clocks } from '../core/options.ts';
import type { CommandResult, Note, Output } from '../core/output.ts';
import type { Address } from '../model/address.ts';
import type { OwnerDelta } from '../model/catalogue-message.ts';
import type { ErrorRecord } from '../model/error.ts';
import type { Fact } from '../model/fact.ts';
import type { DriverStats } from './runtime.ts';

/** Maximum number of facts in one batch. */
export const factsPerBatchMax = 256;

/** Maximum number of messages in one batch: user events, queries, query responses, delegate calls and pauses. */
export const messagesPerBatchMax = 256;

/** Maximum number of unacknowledged batches, whether in transit or waiting for a blocked main thread. */
export const batchesUntakenMax = 16;

/**
 * In a large cluster, this many facts per member may be unacknowledged. Otherwise a mass event would overrun a main
 * thread that is only a little slower than the engine, and cause expensive checkpoints.
 */
export const factsUntakenPerMember = 4;

/** Maximum number of pending commands and other requests of one runtime; further ones fail with `ERR_OVERLOAD`. */
export const requestsPendingMax = 1024;

/** Engine outputs for the users of this node, besides facts. */
export type EngineMessage = Extract<
  Output,
  {
    readonly kind: 'user-event' | 'query' | 'query-asked' | 'query-progress' | 'consult' | 'paused';
  }
>;

/** A message, and the number of facts of the same batch that precede it. */
export interface PositionedMessage {
  readonly facts: number;
  readonly message: EngineMessage;
}

/** The result of a command. */
export interface CommandAnswer {
  readonly id: number;
  readonly result: CommandResult;
}

/** The registrar's reply to a request. */
export interface RegistrarAnswer {
  readonly id: number;
  readonly reply: RegistrarReply;
}

/** Updates about services, in the order of delivery. */
export interface RegistryUpdates {
  /** At most one delta per owner. Each continues from the last delta that was sent for that owner. */
  readonly catalogue: readonly OwnerDelta[];
  readonly expiries: readonly Expiry[];
  /** Function checks that are due. */
  readonly runs: readonly CheckRun[];
  readonly replies: readonly RegistrarAnswer[];
}

/**
 * Everything that happened since the previous batch. It is delivered in this order: the checkpoint (if facts were
 * dropped), facts and messages, services, answers. The main thread acknowledges batches through {@link Receipts}.
 */
export interface Batch {
  readonly kind: 'batch';
  /** The number of the batch, counted from 1. */
  readonly number: number;
  readonly checkpoint: Checkpoint | undefined;
  readonly facts: readonly Fact[];
  readonly messages: readonly PositionedMessage[];
  readonly clocks: Clocks;
  readonly registry: RegistryUpdates | undefined;
  readonly answers: readonly CommandAnswer[];
  readonly notes: readonly Note[];
  readonly nameLost: { readonly matching: number; readonly responses: number } | undefined;
}

/** Messages from the engine. */
export type ToHost =
  | Batch
  /** The engine has started. The first batch, with a checkpoint and the outputs of the start, was sent before. */
  | {
      readonly kind: 'started';
      readonly bound: Address;
      readonly advertised: Address;
      /** The members in the snapshot file, if there is one. */
      readonly remembered?: readonly JoinTarget[];
    }
  /** A restarted engine asks for the port of the previous engine. The main thread answers `port-free`. */
  | { readonly kind: 'port-wanted' }
  | { readonly kind: 'stats'; readonly id: number; readonly stats: DriverStats }
  | {
      readonly kind: 'coordinates';
      readonly id: number;
      readonly coordinates: CoordinateView;
    }
  /**
   * `bytes` is undefined if nothing is recorded. `id` is 0 if the engine sends the recording unasked, after a crash.
   */
  | {
      readonly kind: 'recording';
      readonly id: number;
      readonly bytes: Uint8Array | undefined;
    }
  /** The keyring has changed, and a restarted engine must use these keys. A shared node numbers the changes. */
  | { readonly kind: 'keys'; readonly keys: readonly Uint8Array[]; readonly version?: number };

/** Messages to the engine. */
export type ToEngine =
  | { readonly kind: 'command'; readonly id: number; readonly command: Command }
  | { readonly kind: 'verdict'; readonly consult: number; readonly verdict: Verdict }
  | { readonly kind: 'stats'; readonly id: number }
  /** Without `names`, asks for the coordinates of all members. */
  | {
      readonly kind: 'coordinates';
      readonly id: number;
      readonly names: readonly string[] | undefined;
    }
  | { readonly kind: 'recording'; readonly id: number }
  /** The reply is part of a batch, after the changes that the request caused. */
  | { readonly kind: 'registrar'; readonly id: number; readonly request: RegistrarRequest }
  /** The result of a function check. */
  | { readonly kind: 'check-ran'; readonly result: CheckRunResult }
  /** A batch was acknowledged. Sent only if the engine has asked for this notification through {@link Receipts}. */
  | { readonly kind: 'taken' }
  /** The port is free: the placeholder socket is closed. */
  | { readonly kind: 'port-free' }
  /** Close the sockets, then the message port. */
  | { readonly kind: 'close' };

/**
 * The result of starting an engine in the thread. Errors are records, because an `Error` would lose its class
 * and code on the way.
 */
export type StartResult =
  { readonly ok: true } | { readonly ok: false; readonly error: ErrorRecord };
