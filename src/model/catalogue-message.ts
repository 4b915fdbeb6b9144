/**
 * The messages by which Folkmoot nodes exchange their services (docs/internals/REGISTRY-PROTOCOL.md). Serf agents never
 * receive these messages.
 *
 * The "owner" of a service is the node that offers it. Only the owner can change the service. Changes are ordered by
 * `(epoch, version)`. The epoch identifies one run of the owner, from start to stop. The version counts the changes in
 * that run. Service records travel as opaque bytes, so an older release can forward fields that it does not know.
 */

import type { LamportTime } from './lamport.ts';
import type { Bytes } from './message.ts';

/** The hard limits of catalogue messages, by which nodes exchange their services. No option can raise them. */
export const catalogueBounds = {
  /** Maximum size of a node's name, and of a service instance's id. */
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
  /** Maximum number of nodes that one message may describe, each in an `OwnerDelta` or an `OwnerHead`. */
  messageOwnersMax: 65_536,
} as const;

/**
 * Marks a node that has published a "wide" entry: a service record too large for releases before 0.3.0. With its first
 * wide entry, the node raises the version of its services above this value. Old releases drop wide entries when they
 * forward changes, so such a version tells the receiver to check for missing entries.
 */
export const wideVersion = 2 ** 40;

/** The latest known version of one node's list of services. That node is called the owner. */
export interface OwnerHead {
  /** The name of the node that offers the services. */
  readonly owner: string;
  /** Identifies one run of the node: its start time in Unix ms, or higher. A higher epoch replaces a lower one. */
  readonly epoch: number;
  /** Counts the changes of the node's services during its current run (`epoch`). */
  readonly version: number;
}

/** The latest change of one service instance. */
export interface CatalogueEntry {
  /** The id of the service instance, unique on the node that offers it. */
  readonly id: string;
  /** The version that the node's services have after this change. It is unique within one run of the node. */
  readonly version: number;
  /** When the change happened, as a Lamport time of the node's user event clock. Used only for display. */
  readonly time: LamportTime;
  /** The encoded record of the service instance, or `null` if the instance was deleted. */
  readonly body: Bytes | null;
  /** Whether the entry exceeds the size limits of releases before 0.3.0. Those releases do not receive such entries. */
  readonly isWide?: boolean;
}

/**
 * All changes to one node's services from version `from` to version `to`. If `from` is 0, the delta is a full snapshot:
 * it replaces all services that the receiver has stored for that node.
 */
export interface OwnerDelta {
  readonly owner: string;
  readonly epoch: number;
  readonly from: number;
  readonly to: number;
  /** The changed entries in order of version, at most one per id. If `from` is 0, there are no deletions. */
  readonly entries: readonly CatalogueEntry[];
  /** Whether entries may be missing, because a release before 0.3.0 forwarded this delta and dropped large entries. */
  readonly isNarrowed?: boolean;
}

/** A message with changes of services. It is gossiped by UDP, or sent by TCP in reply to a `CataloguePull`. */
export interface CatalogueDeltas {
  readonly kind: 'catalogue-deltas';
  readonly deltas: readonly OwnerDelta[];
  /**
   * The nodes whose services may be missing from this message. Set only in the reply to a `CataloguePull` with
   * `isComplete`. Releases before 0.3.0 never set this field.
   */
  readonly unsure?: readonly string[];
}

/**
 * A message with hashes of all services that the sender knows, so that two nodes can detect differences. The services
 * are grouped by their node into 16 buckets, and each bucket has an 8-byte hash.
 */
export interface CatalogueDigest {
  readonly kind: 'catalogue-digest';
  /** The hashes of all buckets, 128 bytes in total. */
  readonly hashes: Bytes;
}

/**
 * A message that lists the latest version of each node's services, as the sender knows them. A receiver with older
 * versions requests the changes (`CataloguePull`). A receiver with newer versions sends them, unless `isReply` is set.
 */
export interface CatalogueNotice {
  readonly kind: 'catalogue-notice';
  readonly isReply: boolean;
  readonly heads: readonly OwnerHead[];
}

/**
 * A request by TCP for the changes of services since the versions in `heads`. With `isComplete`, it also requests all
 * services of the nodes that are missing from `heads`.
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
