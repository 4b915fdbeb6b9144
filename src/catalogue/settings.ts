/** The settings of a node's catalogue. */

import type { OwnerDelta } from '../model/catalogue-message.ts';

/** The limits that releases before 0.3.0 apply to the services of one owner. */
export type NarrowLimits = Pick<
  CatalogueLimits,
  'recordBytesMax' | 'servicesPerNodeMax' | 'nodeBytesMax'
>;

/** Budgets and bounds. Every field has a default in {@link catalogueDefaults}. */
export interface CatalogueLimits {
  /** Bytes of the catalogue's packets in a second; beyond this, pushes wait, digests do not. */
  readonly bytesPerSecondMax: number;
  /** Bytes of these packets that can be sent at once after a quiet time. */
  readonly burstBytesMax: number;
  /** How often in a second own changes are pushed to others; further changes wait for the next push. */
  readonly changeSetsPerSecondMax: number;
  /** How many such pushes can follow one another after a quiet time. */
  readonly changeSetsBurstMax: number;
  /** Bytes of an encoded record. */
  readonly recordBytesMax: number;
  /** Services of one node. */
  readonly servicesPerNodeMax: number;
  /** Bytes of the encoded records of one node. */
  readonly nodeBytesMax: number;
  /** Bytes of the encoded records of all nodes; further ones are left out. */
  readonly catalogueBytesMax: number;
  /** Deletions of one node that are remembered. */
  readonly tombstonesMax: number;
  /** How long deletions are remembered; a node that missed older ones gets the complete state. */
  readonly tombstoneTimeoutMs: number;
}

/** How a node's catalogue begins. */
export interface CatalogueStart {
  readonly limits: CatalogueLimits;
  /** The limits that nodes of releases before 0.3.0 have, if they are not their defaults. */
  readonly narrow?: NarrowLimits;
  /**
   * The epoch of this process as an owner, above all earlier ones; raised if the cluster knows a
   * later one.
   */
  readonly epoch: number;
  /** After the engine was lost: what the main thread knew, this node's own services included. */
  readonly resume?: readonly OwnerDelta[];
}

export const catalogueDefaults: CatalogueLimits = {
  bytesPerSecondMax: 8 * 1024,
  burstBytesMax: 32 * 1024,
  changeSetsPerSecondMax: 5,
  changeSetsBurstMax: 20,
  recordBytesMax: 4096,
  servicesPerNodeMax: 1024,
  nodeBytesMax: 4 * 1024 * 1024,
  catalogueBytesMax: 64 * 1024 * 1024,
  tombstonesMax: 1024,
  tombstoneTimeoutMs: 3_600_000,
};
