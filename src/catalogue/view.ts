/** A read-only view of the catalogue: the services of each owner, and the version up to which they are known. */

import type { OwnerDelta, OwnerHead } from '../model/catalogue-message.ts';

export interface CatalogueStats {
  /** Number of owners whose services are known, including this node. */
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
  /** How often this node had to raise its epoch (the id of its current run), because peers knew a later epoch. */
  readonly epochRaises: number;
  /** Number of updates that could not be applied because earlier ones were missing. Each triggers a fetch. */
  readonly gaps: number;
  /** Number of records or owners that were refused because of a limit. */
  readonly refused: number;
}

export interface CatalogueView {
  /** This node's own epoch and version. */
  readonly self: OwnerHead;
  /** The known epoch and version of each owner, this node included. */
  heads(): Iterable<OwnerHead>;
  head(owner: string): OwnerHead | undefined;
  /**
   * Returns an owner's changes after the version `known`, or `undefined` if there are none. The result is the complete
   * state instead of a delta if the epoch differs, or if too many changes were forgotten. For an owner that is no
   * longer known, the result is an empty complete state at epoch 0.
   */
  since(
    owner: string,
    known: Pick<OwnerHead, 'epoch' | 'version'> | undefined,
  ): OwnerDelta | undefined;
  stats(): CatalogueStats;
}
