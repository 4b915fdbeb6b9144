/** Defines the order of the changes to a member's services: first by epoch, then by version. */

import type { OwnerHead } from '../model/messages/catalogue-message.ts';

/** A point in the history of a member's services: an epoch and a version in that epoch. */
export type CatalogueVersion = Pick<OwnerHead, 'epoch' | 'version'>;

/** The version of a member that has not registered any service yet. */
export const noVersion: CatalogueVersion = { epoch: 0, version: 0 };

/**
 * Maximum accepted epoch. An epoch identifies one run of a node, and is a time in milliseconds since 1970. The limit is
 * about 140,000 years in the future. It is low enough that incrementing an epoch never loses precision.
 */
export const epochMax = 2 ** 52;

/** Maximum accepted version. Even one change per microsecond would take over a century to reach this limit. */
export const versionMax = 2 ** 52;

/**
 * The amount that the node adds to its version after the gossip thread crashes. That thread may have sent new versions
 * to peers without telling the main thread. The node must not reuse those version numbers.
 */
export const resumeVersionSkip = 2 ** 20;

/** Whether the version `one` is later than the version `other`. */
export function isAhead(one: CatalogueVersion, other: CatalogueVersion): boolean {
  return one.epoch > other.epoch || (one.epoch === other.epoch && one.version > other.version);
}

/** Whether the epoch is at most `epochMax` and the version is at most `versionMax`. */
export function isWithinLimits({ epoch, version }: CatalogueVersion): boolean {
  return epoch <= epochMax && version <= versionMax;
}
