/**
 * For seconds after a cut begins or ends, two instances can reach each other and yet list different others, and one can
 * list another that has never heard of it. Each set of instances could then start its own group. So each publishes whom it
 * lists, and a copy moves only between those that list the same.
 */

import { markOf } from './peers.ts';
import type { Peer } from './peers.ts';

const checksums = new WeakMap<object, string>();

export function checksumOf(members: Iterable<string>): string {
  return markOf([...members].sort().join());
}

/** Leaves out the stale instances, which only a frozen registry lists. */
export function checksumOfListed(byMember: ReadonlyMap<string, Peer>): string {
  return checksums.getOrInsertComputed(byMember, () => {
    const current = byMember.values().filter(({ instance }) => !instance.isStale);
    return checksumOf(current.map(({ member }) => member));
  });
}

/** The instances that must list the same as one that copies from `holders`. A few of those may have missed a cut. */
export function witnessesOf(
  holders: readonly Peer[],
  all: Iterable<Peer>,
  copies: number,
): readonly Peer[] {
  const areFew = holders.length > 0 && holders.length <= copies / 2;
  return areFew ? [...all].filter((one) => one.isUsable || holders.includes(one)) : holders;
}

/** Those of the peers that publish another checksum. */
export function differingFrom(checksum: string, peers: readonly Peer[]): readonly Peer[] {
  return peers.filter(({ claim }) => claim.listed !== '' && claim.listed !== checksum);
}

/** Whether those of the peers that publish a checksum list the same members as this instance. */
export function listTheSame(peers: readonly Peer[], byMember: ReadonlyMap<string, Peer>): boolean {
  return differingFrom(checksumOfListed(byMember), peers).length === 0;
}
