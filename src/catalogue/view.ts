/** A read-only view of the catalogue: the services of each owner, and the version up to which they are known. */

import type { OwnerDelta, OwnerHead } from '../model/catalogue-message.ts';

export interface CatalogueStats {
  /** Owners with a known state, this node included. */
  readonly owners: number;
  readonly services: number;
  /** Bytes of all encoded records. */
  readonly bytes: number;
  readonly tombstones: number;
  /** Members that take part, this node not included. */
  readonly peers: number;
  readonly packetsSent: number;
  readonly packetBytesSent: number;
  readonly pulls: number;
  readonly digests: number;
  /** How often this node had to raise its epoch, because the cluster knew a later one. */
  readonly epochRaises: number;
  /**
   * Deltas that could not be applied because earlier changes were missing; each leads to a pull.
   */
  readonly gaps: number;
  /** Records or owners that were refused because of a limit. */
  readonly refused: number;
}

export interface CatalogueView {
  /** This node's own epoch and version. */
  readonly self: OwnerHead;
  /** The known epoch and version of each owner, this node included. */
  heads(): Iterable<OwnerHead>;
  head(owner: string): OwnerHead | undefined;
  /**
   * The changes of an owner since `known`: an exact delta, or the complete state if the epoch
   * differs or too many changes were forgotten; `undefined` if there are none. For an owner that is
   * no longer known, the result is an empty complete state at epoch 0.
   */
  since(
    owner: string,
    known: Pick<OwnerHead, 'epoch' | 'version'> | undefined,
  ): OwnerDelta | undefined;
  stats(): CatalogueStats;
}
