/** The member tag that announces support for the service catalogue. It also carries the member's epoch. */

import type { Tags } from '../model/members/member.ts';
import { epochMax } from './order.ts';

/** The key of the catalogue tag. The tag's value is `<protocol versions>:<epoch in base 36>`, such as `1-2:k3f9`. */
export const capabilityKey = 'rg';

/** The version of the catalogue's protocol that this code speaks. */
export const catalogueVersion = 1;

const pattern = /^(\d{1,4})(?:-(\d{1,4}))?:([0-9a-z]{1,11})$/;

/** Returns the value of the member tag that announces catalogue support and the node's epoch. */
export function capabilityOf(epoch: number): string {
  return `${catalogueVersion}:${epoch.toString(36)}`;
}

/** Caches the epoch that was parsed from each `Tags` object. These objects are immutable. */
const epochs = new WeakMap<Tags, number>();

/** Reads the epoch from a member's tags. Returns `undefined` if no compatible catalogue tag exists. */
export function capableEpoch(tags: Tags): number | undefined {
  const known = epochs.get(tags);
  if (known !== undefined) return known;
  const value = tags.get(capabilityKey);
  const match = value === undefined ? null : pattern.exec(value);
  if (match === null) return undefined;
  const [, lowest = '', highest = lowest, digits = ''] = match;
  if (Number(lowest) > catalogueVersion || Number(highest) < catalogueVersion) return undefined;
  const epoch = Number.parseInt(digits, 36);
  if (epoch > epochMax) return undefined;
  epochs.set(tags, epoch);
  return epoch;
}
