/**
 * The messages between Folkmoot nodes about their services, on a side channel that Go agents
 * neither forward nor see (docs/internals/REGISTRY-PROTOCOL.md). Only the owner changes its own services. Its
 * changes are ordered by `(epoch, version)`: the epoch stands for one process of the owner, the
 * version counts its changes. Records are opaque bytes, so that fields added by a newer node pass
 * through an older one unchanged.
 */

import type { LamportTime } from './lamport.ts';
import type { Bytes } from './message.ts';

/** The hard limits of these messages, whatever the options say. */
export const catalogueBounds = {
  /** Bytes of an owner's name or an instance's id. */
  nameBytesMax: 255,
  /** Bytes of one encoded record. */
  recordBytesMax: 4096,
  /** Bytes of the encoded check outputs of one instance. */
  outputsBytesMax: 256 * 1024,
  /** Checks of one service. */
  recordItemsMax: 256,
  /** Services of one owner, not counting the record of its node. */
  servicesMax: 1024,
  /** Deletions of one owner that are remembered. */
  tombstonesMax: 1024,
  /** Entries of all owners in one message. */
  messageEntriesMax: 262_144,
  /** Owners in one message, whether as deltas or as heads. */
  messageOwnersMax: 65_536,
} as const;

/**
 * An owner continues above this version when it gets its first wide entry. So a reader can tell that a
 * delta may lack some, even after an older release has passed it on without them.
 */
export const wideVersion = 2 ** 40;

/** The version up to which an owner's services are known. */
export interface OwnerHead {
  /** The owner's member name. */
  readonly owner: string;
  /**
   * Identifies one process of the owner: the milliseconds since the Unix epoch at its start, or
   * more. A higher one wins.
   */
  readonly epoch: number;
  /** Counts the owner's changes in this epoch; 0: none yet. */
  readonly version: number;
}

/** The latest change of one service instance. */
export interface CatalogueEntry {
  /** The instance's id at its owner. */
  readonly id: string;
  /** The version that this change created; unique in an owner's epoch. */
  readonly version: number;
  /** The time of the owner's event clock at the change; for display only, not for ordering. */
  readonly time: LamportTime;
  /** The encoded record; `null`: deleted. */
  readonly body: Bytes | null;
  /** Whether it is beyond the limits of releases before 0.3.0, which therefore do not get it. */
  readonly isWide?: boolean;
}

/**
 * All changes of an owner after version `from` up to `to`. A node that knows `from` knows exactly
 * `to` after applying them. If `from` is 0, this is the complete state, which replaces the known
 * one.
 */
export interface OwnerDelta {
  readonly owner: string;
  readonly epoch: number;
  readonly from: number;
  readonly to: number;
  /** At most one per id, in order of version. No deletions if `from` is 0. */
  readonly entries: readonly CatalogueEntry[];
  /** Whether a release before 0.3.0 has passed it on, so that it lacks the wide entries. */
  readonly isNarrowed?: boolean;
}

/**
 * "These are changes": pushed to a few peers in packets, or sent on a stream as the answer to a
 * pull.
 */
export interface CatalogueDeltas {
  readonly kind: 'catalogue-deltas';
  readonly deltas: readonly OwnerDelta[];
  /**
   * In the answer to a complete pull, since 0.3.0: the owners of the pull whose services the answer may
   * lack.
   */
  readonly unsure?: readonly string[];
}

/** "Do we know the same versions?" A hash of 8 bytes for each of 16 buckets of owners. */
export interface CatalogueDigest {
  readonly kind: 'catalogue-digest';
  /** 128 bytes. */
  readonly hashes: Bytes;
}

/**
 * "These are the versions that I know": a receiver that knows less pulls; one that knows more
 * answers, unless `isReply`.
 */
export interface CatalogueNotice {
  readonly kind: 'catalogue-notice';
  readonly isReply: boolean;
  readonly heads: readonly OwnerHead[];
}

/**
 * "These are the versions that I know: send me what is newer", on a stream; answered by deltas.
 * `isComplete`: the sender knows nothing of owners that are not listed, and wants them too;
 * otherwise only the listed ones are meant.
 */
export interface CataloguePull {
  readonly kind: 'catalogue-pull';
  readonly isComplete: boolean;
  readonly heads: readonly OwnerHead[];
}

/** "What did the checks of your instance `id` last say?", on a stream. */
export interface CheckOutputsRequest {
  readonly kind: 'check-outputs-request';
  readonly id: string;
}

/** The answer: encoded outputs, `null` if there is no such instance. */
export interface CheckOutputsReply {
  readonly kind: 'check-outputs-reply';
  readonly body: Bytes | null;
}

export type CatalogueMessage =
  | CatalogueDeltas
  | CatalogueDigest
  | CatalogueNotice
  | CataloguePull
  | CheckOutputsRequest
  | CheckOutputsReply;
