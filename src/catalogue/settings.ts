/** The settings of a node's catalogue. */

import type { OwnerDelta } from '../model/catalogue-message.ts';

/** The limits that releases before 0.3.0 apply to the services of one owner. */
export type NarrowLimits = Pick<
  CatalogueLimits,
  'recordBytesMax' | 'servicesPerNodeMax' | 'nodeBytesMax'
>;

/** The limits on the size of the catalogue and on its traffic. `registryDefaults.limits` has the defaults. */
export interface CatalogueLimits {
  /** The maximum UDP traffic that the registry sends per second; further changes wait. */
  readonly bytesPerSecondMax: number;
  /** The UDP traffic that the registry may send at once after an idle period. */
  readonly burstBytesMax: number;
  /** Maximum number of times per second that the node sends its own changes; further changes wait. */
  readonly changeSetsPerSecondMax: number;
  /** Maximum number of messages with its own changes that the node may send at once after an idle period. */
  readonly changeSetsBurstMax: number;
  /** The maximum size of one encoded service record. */
  readonly recordBytesMax: number;
  /** The maximum number of services of one node. */
  readonly servicesPerNodeMax: number;
  /** The maximum total size of the service records of one node. */
  readonly nodeBytesMax: number;
  /** The maximum total size of the service records of all nodes. */
  readonly catalogueBytesMax: number;
  /** Maximum number of deleted services that are remembered for each node. */
  readonly tombstonesMax: number;
  /** How long a deletion is remembered; a node that has missed an older deletion fetches the complete state. */
  readonly tombstoneTimeoutMs: number;
}

/** The settings with which a node opens its catalogue. */
export interface CatalogueStart {
  readonly limits: CatalogueLimits;
  /** The limits of nodes that run a release before 0.3.0. Set this only if those nodes do not use their defaults. */
  readonly narrow?: NarrowLimits;
  /** The epoch: a number that identifies this run of the node. The engine raises it if peers know a later one. */
  readonly epoch: number;
  /** The catalogue to restore after an engine restart: the main thread's copy, including this node's services. */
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
