/** A read-only view of the service catalogue: each member's services, and their latest known version. */

import type { OwnerDelta, OwnerHead } from '../model/messages/catalogue-message.ts';

/** How many services a node stores, and how it has replicated them. */
export interface CatalogueStats {
  /** Number of members whose services are known, including this node. */
  readonly owners: number;
  readonly services: number;
  /** Total size of all encoded service records, in bytes. */
  readonly bytes: number;
  readonly tombstones: number;
  /** Number of other members that take part in the catalogue. */
  readonly peers: number;
  readonly packetsSent: number;
  readonly packetBytesSent: number;
  readonly pulls: number;
  readonly digests: number;
  /** Number of times that this node raised its epoch, because peers knew a higher epoch. */
  readonly epochRaises: number;
  /** Number of updates that could not be applied because an earlier update was missing. Each gap causes a fetch. */
  readonly gaps: number;
  /** Number of service records and deltas that were rejected because of a size limit. */
  readonly refused: number;
}

/** Read access to the services that an engine knows. */
export interface CatalogueView {
  /** This node's own epoch, and the version of its services. */
  readonly self: OwnerHead;
  /** The latest known version of each member's services, including this node's own. */
  heads(): Iterable<OwnerHead>;
  head(owner: string): OwnerHead | undefined;
  /**
   * Returns the changes to a member's services after version `known`, or `undefined` if there are none. If `known` is
   * too old or from another epoch of the member, returns the complete state. If the member is unknown, returns an empty
   * state with epoch 0.
   */
  since(
    owner: string,
    known: Pick<OwnerHead, 'epoch' | 'version'> | undefined,
  ): OwnerDelta | undefined;
  stats(): CatalogueStats;
}
