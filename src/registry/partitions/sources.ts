/** Decides whether a new copy may be made from some holders. A copy from a minority would give that side a majority. */

import type { Arrivals } from './arrivals.ts';
import { markOf, publishedGroupOf } from './peers.ts';
import type { Peer } from './peers.ts';

export interface Sources {
  readonly partition: number;
  readonly copies: number;
  readonly holders: readonly Peer[];
}

/** Whether the holders together have each confirmed write. `senders` lists the instances that answer, and have sent theirs. */
export function areEnough(
  { partition, copies, holders }: Sources,
  senders: () => readonly Peer[],
): boolean {
  const hasMost = ({ claim }: Peer): boolean => {
    const others = publishedGroupOf(claim, partition);
    // One of many holders publishes its group only when it knows that most of that group does not serve. It may not yet
    // have noticed a cut, and an instance that has just started has never listed the other side.
    if (others.length === 0) return holders.length > claim.largestGroup / 2;
    const shareOf = (peers: readonly Peer[]): number =>
      (1 + peers.filter((peer) => others.includes(markOf(peer.member))).length) /
      (1 + others.length);
    // The other half may have writes from before the group grew, or from behind a cut.
    return shareOf(holders) >= 0.5 && shareOf(senders()) > 0.5;
  };
  const areMany = holders.length > copies / 2;
  const agrees = (holder: Peer): boolean =>
    (holder.claim.enough?.has(partition) ?? true) || (areMany && hasMost(holder));
  return holders.every(agrees);
}

/**
 * Whether the holders may claim to be enough only because they count on a member that is gone: on one behind a new cut if
 * they are just back from another, or on this copy if it has just withdrawn. `Arrivals` asks for a review when they have
 * had time to notice.
 */
export function mayBeMistaken({ copies, holders }: Sources, arrivals: Arrivals): boolean {
  if (holders.length >= copies) return false;
  // A few holders claim to be enough together, and this instance may not reach all of them.
  const mayMissOne = holders.length < Math.floor(largestGroupOf(holders, copies) / 2);
  const isUnsure = ({ member }: Peer): boolean =>
    mayMissOne ? arrivals.isRecent(member) : arrivals.isReturning(member);
  return holders.some(isUnsure) || arrivals.hasJustChanged;
}

/**
 * How many of the holders may not have heard of a new copy. With the disks that are not listed, they must be too few to go
 * on by themselves. `isMember` says that the copy is one of these disks, and only returns.
 */
export function silentMaxOf({ copies, holders }: Sources, isMember: boolean): number {
  const unlisted = largestGroupOf(holders, copies) - holders.length - Number(isMember);
  return Math.max(0, Math.floor((copies - 1) / 2) - Math.max(0, unlisted));
}

function largestGroupOf(holders: readonly Peer[], copies: number): number {
  return Math.max(copies, ...holders.map(({ claim }) => claim.largestGroup));
}
