/**
 * For seconds after a cut begins or ends, two instances can reach each other and yet list different others. Each set of
 * instances could then start its own group. So one that creates partitions or gives some up publishes whom it lists.
 */

import { markOf } from './peers.ts';
import type { Peer } from './peers.ts';

export function checksumOf(members: Iterable<string>): string {
  return markOf([...members].sort().join());
}

/** Whether those of the peers that publish a checksum list the same members as this instance. */
export function listTheSame(peers: readonly Peer[], byMember: ReadonlyMap<string, Peer>): boolean {
  const published = peers.map(({ claim }) => claim.listed).filter(Boolean);
  if (published.length === 0) return true;
  const own = checksumOf(byMember.keys());
  return published.every((checksum) => checksum === own);
}
