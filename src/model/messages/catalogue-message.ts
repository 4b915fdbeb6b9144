/**
 * The messages by which Folkmoot nodes exchange their services (docs/internals/REGISTRY-PROTOCOL.md). Serf agents never
 * receive these messages.
 *
 * The "owner" of a service is the node that offers it. Only the owner can change the service. Changes are ordered by
 * `(epoch, version)`. The epoch identifies one run of the owner, from start to stop. The version counts the changes in
 * that run. Service records travel as opaque bytes, so an older release can forward fields that it does not know.
 */

import type { LamportTime } from '../members/lamport.ts';
import type { Bytes } from './message.ts';

/** The hard limits of catalogue messages. No option can raise these limits. */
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
  /** Maximum number of tombstones that are kept per node. */
  tombstonesMax: 1024,
  /** Maximum total number of entries (changed service instances) in one message. */
  messageEntriesMax: 262_144,
  /** Maximum number of nodes that one message may describe, each in an `OwnerDelta` or an `OwnerHead`. */
  messageOwnersMax: 65_536,
} as const;

/** The latest known version of the services of one node. */
export interface OwnerHead {
  /** The name of the node that offers the services. */
  readonly owner: string;
  /** The id of one run of the node. A later run has a higher epoch. The epoch is usually the start time in Unix ms. */
  readonly epoch: number;
  /** The number of the latest change to the node's services. The count starts again in each run (`epoch`). */
  readonly version: number;
}

/** The latest change of one service instance. */
export interface CatalogueEntry {
  /** The id of the service instance, unique on the node that offers it. */
  readonly id: string;
  /** The version of the node's service list after this change. Versions are unique within one run of the node. */
  readonly version: number;
  /** The Lamport time of the change, used only for display. Changes and user events share one Lamport clock. */
  readonly time: LamportTime;
  /** The encoded record of the service instance, or `null` if the instance was deleted. */
  readonly body: Bytes | null;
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
}

/** A message with changes of services. It is gossiped by UDP, or sent by TCP in reply to a `CataloguePull`. */
export interface CatalogueDeltas {
  readonly kind: 'catalogue-deltas';
  readonly deltas: readonly OwnerDelta[];
  /**
   * The nodes whose services may be missing from this message. Set only in the reply to a request for all services (a
   * `CataloguePull` with `isComplete`).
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
  /** Like `hashes`, but without the members that are long gone. Absent if there are none. */
  readonly current?: Bytes;
}

/**
 * A message that lists the version of each node's services, as far as the sender knows. If the receiver has an older
 * version, the receiver requests the changes with a `CataloguePull`. If the receiver has a newer version, the receiver
 * sends the changes back, unless `isReply` is set.
 */
export interface CatalogueNotice {
  readonly kind: 'catalogue-notice';
  readonly isReply: boolean;
  readonly heads: readonly OwnerHead[];
}

/**
 * A TCP request for changes to services. The sender asks for all changes that are newer than the versions in `heads`.
 * If `isComplete` is true, the sender also asks for the services of the nodes that are missing from `heads`.
 */
export interface CataloguePull {
  readonly kind: 'catalogue-pull';
  readonly isComplete: boolean;
  readonly heads: readonly OwnerHead[];
}

/** Asks a node by TCP for the latest outputs of an instance's health checks. `id` identifies the instance. */
export interface CheckOutputsRequest {
  readonly kind: 'check-outputs-request';
  readonly id: string;
}

/** The reply to a `CheckOutputsRequest`. `body` holds the encoded outputs, or `null` if the instance is unknown. */
export interface CheckOutputsReply {
  readonly kind: 'check-outputs-reply';
  readonly body: Bytes | null;
}

/** A message of the protocol that replicates the services. */
export type CatalogueMessage =
  | CatalogueDeltas
  | CatalogueDigest
  | CatalogueNotice
  | CataloguePull
  | CheckOutputsRequest
  | CheckOutputsReply;
