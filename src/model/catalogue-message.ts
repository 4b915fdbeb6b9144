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

/** The hard limits of catalogue messages, by which nodes exchange their services. No option can raise them. */
export const catalogueBounds = {
  /** Maximum size of the name of an owner (the node that offers a service), and of a service instance's id. */
  nameBytesMax: 255,
  /** Maximum size of the encoded record of one service instance. */
  recordBytesMax: 4096,
  /** Maximum size of the encoded outputs of all health checks of one service instance. */
  outputsBytesMax: 256 * 1024,
  /** Maximum number of health checks of one service instance. */
  recordItemsMax: 256,
  /** Maximum number of services that one node offers, not counting the record that describes the node itself. */
  servicesMax: 1024,
  /** Maximum number of tombstones (markers of deleted services) that are kept per node. */
  tombstonesMax: 1024,
  /** Maximum number of entries (changed service instances) in one message, summed over all nodes in it. */
  messageEntriesMax: 262_144,
  /** Maximum number of nodes whose changes (`OwnerDelta`) or versions (`OwnerHead`) one message may list. */
  messageOwnersMax: 65_536,
} as const;

/**
 * A threshold for the version number of a node's services. The version jumps above it when the node first publishes a
 * "wide" entry: one too large for releases before 0.3.0. Those releases drop wide entries when they forward changes. So
 * a version above the threshold tells the receiver to check for missing entries.
 */
export const wideVersion = 2 ** 40;

/** The latest known version number of the services that one node (their "owner") offers. */
export interface OwnerHead {
  /** The name of the node that offers the services. */
  readonly owner: string;
  /** Identifies one run of the owner node. It is at least the run's start time in Unix ms. The highest epoch wins. */
  readonly epoch: number;
  /** The number of times that the owner node has changed its services in this epoch (one run of the node). */
  readonly version: number;
}

/** The latest change of one service instance. */
export interface CatalogueEntry {
  /** The id of the service instance, unique on the node that offers it. */
  readonly id: string;
  /** The version number of the owner node's services after this change. It is unique within an epoch. */
  readonly version: number;
  /** The Lamport time of the change, from the owner's clock for user events. It is for display, not for ordering. */
  readonly time: LamportTime;
  /** The encoded record of the service instance, or `null` if the instance was deleted. */
  readonly body: Bytes | null;
  /** Whether the entry exceeds the size limits of releases before 0.3.0. Those releases do not receive such entries. */
  readonly isWide?: boolean;
}

/**
 * All changes to one node's services between the versions `from` and `to`. Applying the changes to version `from` gives
 * exactly version `to`. If `from` is 0, the delta holds all of that node's services, and replaces what the receiver has
 * stored for that node.
 */
export interface OwnerDelta {
  readonly owner: string;
  readonly epoch: number;
  readonly from: number;
  readonly to: number;
  /** The changed entries in order of version, at most one per id. If `from` is 0, there are no deletions. */
  readonly entries: readonly CatalogueEntry[];
  /** Whether large entries (see `isWide`) are missing, because a node older than 0.3.0 forwarded this delta. */
  readonly isNarrowed?: boolean;
}

/** A message with changes of services. It is pushed to a few peers by UDP, or sent by TCP in reply to a pull. */
export interface CatalogueDeltas {
  readonly kind: 'catalogue-deltas';
  readonly deltas: readonly OwnerDelta[];
  /**
   * The nodes whose services may be missing from this message. Set only in the reply to a pull that has `isComplete`,
   * and only by releases since 0.3.0.
   */
  readonly unsure?: readonly string[];
}

/**
 * A message of hashes, by which two nodes compare the services that they know. The nodes that offer services are
 * divided into 16 buckets, and each bucket has an 8-byte hash.
 */
export interface CatalogueDigest {
  readonly kind: 'catalogue-digest';
  /** The hashes of all buckets, 128 bytes in total. */
  readonly hashes: Bytes;
}

/**
 * A message that lists, for each node, the latest version of its services that the sender knows. A receiver that is
 * behind answers with a pull. A receiver that is ahead answers with the changes, unless `isReply` is set.
 */
export interface CatalogueNotice {
  readonly kind: 'catalogue-notice';
  readonly isReply: boolean;
  readonly heads: readonly OwnerHead[];
}

/**
 * A request, sent by TCP, for all changes of services that are newer than the versions in `heads`. With `isComplete`,
 * it also requests the services of all nodes that `heads` does not list.
 */
export interface CataloguePull {
  readonly kind: 'catalogue-pull';
  readonly isComplete: boolean;
  readonly heads: readonly OwnerHead[];
}

/** Asks a node, by TCP, for the latest health check outputs of its service instance `id`. */
export interface CheckOutputsRequest {
  readonly kind: 'check-outputs-request';
  readonly id: string;
}

/** The reply with the encoded outputs of an instance's health checks. `body` is `null` for an unknown instance. */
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
