/** The member tag by which a member announces that it has a service catalogue. The tag also carries its epoch. */

import type { Tags } from '../model/member.ts';
import { epochMax } from './order.ts';

/** The tag's key. The value is `<protocol versions>:<epoch in base 36>`, with versions such as `1` or `1-2`. */
export const capabilityKey = 'rg';

/** The version of the catalogue's protocol that this code speaks. */
export const catalogueVersion = 1;

const pattern = /^(\d{1,4})(?:-(\d{1,4}))?:([0-9a-z]{1,11})$/;

/** The tag's value for a node with this epoch. */
export function capabilityOf(epoch: number): string {
  return `${catalogueVersion}:${epoch.toString(36)}`;
}

/** Caches the parsed epoch, which is read at every change of a member. `Tags` are immutable, so this is safe. */
const epochs = new WeakMap<Tags, number>();

/** The epoch in a member's tags. `undefined` if the member does not speak this version of the protocol. */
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
