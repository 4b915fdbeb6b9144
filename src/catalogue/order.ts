/** The order of an owner's changes: by epoch, then by version. */

import type { OwnerHead } from '../model/catalogue-message.ts';

/** A point in an owner's history. */
export type CatalogueVersion = Pick<OwnerHead, 'epoch' | 'version'>;

/** The point before all changes. */
export const noVersion: CatalogueVersion = { epoch: 0, version: 0 };

/**
 * The highest epoch that is accepted. Epochs are milliseconds since 1970, so this is some 140,000
 * years ahead, and leaves room to count on from there.
 */
export const epochMax = 2 ** 52;

/**
 * The highest version that is accepted; reaching it takes over a century of one change per
 * microsecond.
 */
export const versionMax = 2 ** 52;

/**
 * How many versions an owner skips after its engine crashed. The engine may have sent changes that the main thread
 * never saw, but not this many.
 */
export const resumeVersionSkip = 2 ** 20;

/** Whether `one` is later than `other`. */
export function isAhead(one: CatalogueVersion, other: CatalogueVersion): boolean {
  return one.epoch > other.epoch || (one.epoch === other.epoch && one.version > other.version);
}

/** Whether the epoch and the version are within their limits. */
export function isWithinLimits({ epoch, version }: CatalogueVersion): boolean {
  return epoch <= epochMax && version <= versionMax;
}
