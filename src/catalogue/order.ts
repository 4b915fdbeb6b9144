/** The order of an owner's changes: by epoch, then by version. */

import type { OwnerHead } from '../model/catalogue-message.ts';

/** The position of a change in an owner's history: an epoch and a version within that epoch. */
export type CatalogueVersion = Pick<OwnerHead, 'epoch' | 'version'>;

/** The epoch and version of an owner that has not made any change yet. */
export const noVersion: CatalogueVersion = { epoch: 0, version: 0 };

/**
 * Maximum accepted epoch. Epochs are milliseconds since 1970, so this value lies about 140,000 years in the future. It
 * is low enough that an epoch can still be incremented safely.
 */
export const epochMax = 2 ** 52;

/** Maximum accepted version. At one change per microsecond, it takes over a century to reach. */
export const versionMax = 2 ** 52;

/**
 * Number of versions that an owner skips after its engine has crashed. The engine may have sent changes that the main
 * thread never saw, but always fewer than this number.
 */
export const resumeVersionSkip = 2 ** 20;

/** Whether the version `one` is later than the version `other`. */
export function isAhead(one: CatalogueVersion, other: CatalogueVersion): boolean {
  return one.epoch > other.epoch || (one.epoch === other.epoch && one.version > other.version);
}

/** Whether the epoch and the version are within their limits. */
export function isWithinLimits({ epoch, version }: CatalogueVersion): boolean {
  return epoch <= epochMax && version <= versionMax;
}
