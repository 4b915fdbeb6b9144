/**
 * The messages by which Folkmoot nodes exchange their services (docs/internals/REGISTRY-PROTOCOL.md). Serf agents never
 * get them.
 *
 * Only the node that offers a service, its owner, can change it. An owner's changes are ordered by `(epoch, version)`:
 * the epoch identifies one process of the owner, and the version counts its changes. Records are opaque bytes, so an
 * older node forwards fields that it does not know.
 */

import type { LamportTime } from './lamport.ts';
import type { Bytes } from './message.ts';

/** The fixed limits of these messages. No option can raise them. */
export const catalogueBounds = {
  /** Maximum size of an owner's name, and of an instance's id. */
  nameBytesMax: 255,
  /** Maximum size of one encoded record. */
  recordBytesMax: 4096,
  /** Maximum size of the encoded check outputs of one instance. */
  outputsBytesMax: 256 * 1024,
  /** Maximum number of checks of one service. */
  recordItemsMax: 256,
  /** Maximum number of services of one owner. The record of the node itself does not count. */
  servicesMax: 1024,
  /** Maximum number of deletions that are remembered for one owner. */
  tombstonesMax: 1024,
  /** Maximum number of entries in one message, for all owners together. */
  messageEntriesMax: 262_144,
  /** Maximum number of deltas or heads in one message. */
  messageOwnersMax: 65_536,
} as const;

/**
 * An owner's version jumps above this number when the owner gets its first wide entry (see `isWide`). A reader can then
 * tell that a delta may lack wide entries, even if an older release has forwarded it.
 */
export const wideVersion = 2 ** 40;

/** The version up to which an owner's services are known. */
export interface OwnerHead {
  /** The owner's member name. */
  readonly owner: string;
  /** Identifies one process of the owner. It is at least the start time in Unix milliseconds. A higher epoch wins. */
  readonly epoch: number;
  /** The number of changes that the owner has made in this epoch. */
  readonly version: number;
}

/** The latest change of one service instance. */
export interface CatalogueEntry {
  /** The id of the instance, unique on its owner. */
  readonly id: string;
  /** The version that this change created; unique in an owner's epoch. */
  readonly version: number;
  /** The time of the owner's event clock at the change; for display only, not for ordering. */
  readonly time: LamportTime;
  /** The encoded record, or `null` if the instance was deleted. */
  readonly body: Bytes | null;
  /** Whether the entry exceeds the limits of releases before 0.3.0. Those releases do not receive it. */
  readonly isWide?: boolean;
}

/**
 * All changes of an owner between the versions `from` and `to`. Applying them to the state at `from` gives exactly the
 * state at `to`. If `from` is 0, the delta is the complete state, and replaces what the receiver knew.
 */
export interface OwnerDelta {
  readonly owner: string;
  readonly epoch: number;
  readonly from: number;
  readonly to: number;
  /** The changed entries in order of version, at most one per id. If `from` is 0, there are no deletions. */
  readonly entries: readonly CatalogueEntry[];
  /** Whether the delta lacks its wide entries, because a release before 0.3.0 has forwarded it. */
  readonly isNarrowed?: boolean;
}

/** Carries changes of services. It is pushed to a few peers in packets, or sent on a stream to answer a pull. */
export interface CatalogueDeltas {
  readonly kind: 'catalogue-deltas';
  readonly deltas: readonly OwnerDelta[];
  /** The owners whose services this answer may lack. It is set only in the answer to a complete pull, since 0.3.0. */
  readonly unsure?: readonly string[];
}

/** Lets two nodes check that they know the same versions. It has an 8-byte hash for each of 16 buckets of owners. */
export interface CatalogueDigest {
  readonly kind: 'catalogue-digest';
  /** The hashes of all buckets, 128 bytes in total. */
  readonly hashes: Bytes;
}

/**
 * Lists the versions that the sender knows. A receiver that knows less sends a pull. A receiver that knows more sends
 * deltas, unless `isReply` is set.
 */
export interface CatalogueNotice {
  readonly kind: 'catalogue-notice';
  readonly isReply: boolean;
  readonly heads: readonly OwnerHead[];
}

/**
 * Asks on a stream for all changes that are newer than `heads`. With `isComplete`, the sender also wants the services
 * of all owners that are not listed.
 */
export interface CataloguePull {
  readonly kind: 'catalogue-pull';
  readonly isComplete: boolean;
  readonly heads: readonly OwnerHead[];
}

/** Asks an owner, on a stream, for the latest check outputs of its instance `id`. */
export interface CheckOutputsRequest {
  readonly kind: 'check-outputs-request';
  readonly id: string;
}

/** The encoded check outputs. `body` is `null` if the owner has no such instance. */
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
