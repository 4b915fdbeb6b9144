/**
 * The messages by which Folkmoot nodes exchange their services (docs/internals/REGISTRY-PROTOCOL.md). Serf agents never
 * receive these messages.
 *
 * The owner of a service is the node that offers it. Only the owner can change the service. Changes are ordered by
 * `(epoch, version)`: the epoch identifies one run of the owner, and the version counts the changes in that run.
 * Records are opaque bytes, so an older node can forward fields that it does not know.
 */

import type { LamportTime } from './lamport.ts';
import type { Bytes } from './message.ts';

/** The hard limits of catalogue messages. No option can raise them. */
export const catalogueBounds = {
  /** Maximum size of an owner's name, and of an instance's id. */
  nameBytesMax: 255,
  /** Maximum size of one encoded record. */
  recordBytesMax: 4096,
  /** Maximum size of the encoded check outputs of one instance. */
  outputsBytesMax: 256 * 1024,
  /** Maximum number of checks of one service. */
  recordItemsMax: 256,
  /** Maximum number of services of one owner, not counting the record that describes the node itself. */
  servicesMax: 1024,
  /** Maximum number of deleted services that are remembered for one owner. */
  tombstonesMax: 1024,
  /** Maximum number of entries in one message, for all owners together. */
  messageEntriesMax: 262_144,
  /** Maximum number of owners that one message may list, as deltas or as heads (`OwnerHead`). */
  messageOwnersMax: 65_536,
} as const;

/**
 * An owner's version jumps above this number at its first "wide" entry, which is too large for releases before 0.3.0.
 * Those releases drop wide entries when they forward a delta. The high version tells the receiver to check for that.
 */
export const wideVersion = 2 ** 40;

/** The latest known version of one owner's services, called the owner's "head". */
export interface OwnerHead {
  /** The owner's member name. */
  readonly owner: string;
  /** Identifies one run of the owner: its start time in Unix milliseconds, or higher. The highest epoch wins. */
  readonly epoch: number;
  /** The number of changes that the owner has made in this epoch. */
  readonly version: number;
}

/** The latest change of one service instance. */
export interface CatalogueEntry {
  /** The id of the instance, unique among the owner's instances. */
  readonly id: string;
  /** The owner's version after this change. It is unique within an epoch. */
  readonly version: number;
  /** The Lamport time of the change, by the owner's event clock. It is only displayed, and orders nothing. */
  readonly time: LamportTime;
  /** The encoded record, or `null` if the instance was deleted. */
  readonly body: Bytes | null;
  /** Whether the entry is "wide": it exceeds the limits of releases before 0.3.0, so they do not receive it. */
  readonly isWide?: boolean;
}

/**
 * All changes of an owner between the versions `from` and `to`. Applying them to the state at `from` gives exactly the
 * state at `to`. If `from` is 0, the delta holds the complete state, which replaces the receiver's copy.
 */
export interface OwnerDelta {
  readonly owner: string;
  readonly epoch: number;
  readonly from: number;
  readonly to: number;
  /** The changed entries in order of version, at most one per id. If `from` is 0, there are no deletions. */
  readonly entries: readonly CatalogueEntry[];
  /** Whether wide entries (see `isWide`) are missing, because a release before 0.3.0 forwarded the delta. */
  readonly isNarrowed?: boolean;
}

/** Carries changes of services. A node pushes it to a few peers by UDP, or answers a pull with it by TCP. */
export interface CatalogueDeltas {
  readonly kind: 'catalogue-deltas';
  readonly deltas: readonly OwnerDelta[];
  /** Owners whose services may be missing here. Only answers to a pull with `isComplete` have it, since 0.3.0. */
  readonly unsure?: readonly string[];
}

/** Lets two nodes compare their catalogues. The owners are divided into 16 buckets, each with an 8-byte hash. */
export interface CatalogueDigest {
  readonly kind: 'catalogue-digest';
  /** The hashes of all buckets, 128 bytes in total. */
  readonly hashes: Bytes;
}

/**
 * Lists the owners' versions that the sender knows. A receiver with older versions answers with a pull. A receiver with
 * newer versions answers with deltas, but only if `isReply` is not set.
 */
export interface CatalogueNotice {
  readonly kind: 'catalogue-notice';
  readonly isReply: boolean;
  readonly heads: readonly OwnerHead[];
}

/**
 * A request, sent by TCP, for all changes that are newer than the versions in `heads`. With `isComplete`, it also
 * requests the services of all owners that `heads` does not list.
 */
export interface CataloguePull {
  readonly kind: 'catalogue-pull';
  readonly isComplete: boolean;
  readonly heads: readonly OwnerHead[];
}

/** Asks an owner, by TCP, for the latest check outputs of the instance `id`. */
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
