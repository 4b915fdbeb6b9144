/** Decides which copies of a partition count, and whether nodes can stop without a risk to the data. */

import { dataOf, hasFailed, holds, isLasting, nodesOf } from '../claims/peers.ts';
import type { Peer } from '../claims/peers.ts';

/** What the instances of a service have published. */
export interface Census {
  /** By partition, the instances whose claims name it. */
  readonly concerned: readonly (readonly Peer[])[];
  readonly copies: number;
  readonly isFrozen: boolean;
}

/** The instances that take a partition's requests. */
export function holdersAmong(peers: readonly Peer[], partition: number): readonly Peer[] {
  return peers.filter((peer) => holds(peer.claim, partition) && peer.isUsable && !hasFailed(peer));
}

/** The holders that wait for no other holder's `sync`. */
export function inSyncAmong(holders: readonly Peer[], partition: number): readonly Peer[] {
  const senders = holders.filter(({ claim }) => claim.unsynced.has(partition));
  return holders.filter((holder) => senders.every((sender) => sender === holder));
}

/** Why a server must not lose its disk together with all of `nodes`, which include its own. Empty if it may. */
export function obstacleOf(server: Peer, nodes: readonly string[], census: Census): string {
  const { concerned, copies, isFrozen } = census;
  if (isFrozen) return 'the registry is frozen';
  const { claim, instance } = server;
  // A server that is only cut off goes on confirming writes, and its claim does not show them.
  if (instance.nodeStatus === 'failed' || instance.nodeStatus === 'suspect' || instance.isStale) {
    return 'it does not answer, so its disk may have writes that no other server has: bring it back, or keep the disk';
  }
  const intact = new Set(dataOf(claim));
  const stops = ({ node }: Peer): boolean => nodes.includes(node);
  const remainingOf = (peers: readonly Peer[]): number =>
    nodesOf(peers.filter((peer) => !stops(peer) && isLasting(peer))).length;
  const holdersMin = Math.max(1, copies - 1);
  const voting = claim.disk === undefined ? [] : [...claim.held, ...claim.witnessed];
  const outvoted = voting.filter((one) => {
    const votes = (peer: Peer): boolean => holds(peer.claim, one) || peer.claim.witnessed.has(one);
    return remainingOf(concerned[one]?.filter(votes) ?? []) <= copies / 2;
  });
  let [scarce, unsynced, moving] = [0, 0, 0];
  // `unsynced` adds the bad and the partial copies, which may be all that is left.
  for (const partition of intact.union(claim.unsynced)) {
    const all = concerned[partition] ?? [];
    const holders = holdersAmong(all, partition);
    const stopping = all.filter(
      (one) => holds(one.claim, partition) && stops(one) && !hasFailed(one),
    );
    // With one copy, even a bad one can have confirmed writes that no holder has.
    const owesSync = (intact.has(partition) || copies === 1) && claim.unsynced.has(partition);
    if (remainingOf(holders) < holdersMin) scarce += 1;
    else if (owesSync || remainingOf(inSyncAmong(holders, partition)) < holdersMin) unsynced += 1;
    // A client that does not know the new holders yet can still get a write confirmed by the old ones alone.
    else if (stopping.length > copies / 2) moving += 1;
  }
  if (scarce > 0) return `too few other servers hold ${scarce} of its partitions`;
  if (outvoted.length > 0) return `${outvoted.length} of its partitions would lack a majority`;
  // A draining server syncs a partition before it lists it as stored.
  if (claim.stored.size > 0 && instance.mode !== 'draining') {
    return `it has not finished syncing ${claim.stored.size} of its stored partitions`;
  }
  if (unsynced > 0) return `the other copies of ${unsynced} of its partitions wait for a sync`;
  return moving > 0 ? `${moving} of its partitions are still moving` : '';
}
