/**
 * The three ways in which a disk gets rows that no vote has chosen: it founds a cluster, gives way to another cluster, or
 * gives a partition up. The proof of `agreement.ts` does not cover them. Nothing here changes any state.
 */

import { rendezvousHash } from '../../lookup/rendezvous.ts';
import { epochs, unknownRow } from './agreement.ts';
import type { Row } from './agreement.ts';
import { isUpgrading } from '../local/note-upgrade.ts';
import type { NoteUpgrade } from '../local/note-upgrade.ts';
import type { PartitionView } from '../claims/partition-view.ts';
import { cannotJoin, dataOf, hasCopyOf, nodesOf } from '../claims/peers.ts';
import type { Peer } from '../claims/peers.ts';
import { groupOf, witnessOf } from './proposals.ts';

/** `id` is a hash of the rows, so two disks with one id cannot disagree about a first group. */
export interface Bootstrap {
  readonly id: string;
  readonly rows: ReadonlyMap<number, Row>;
  readonly signers: readonly Peer[];
}

/** The eras of one step differ by their first groups, so that two servers can give up at the same moment. */
const erasPerStep = 1_000_000;

/** The cluster that the listed disks would found, if they are enough. It begins when all `signers` have published its id. */
export function bootstrapOf(
  view: PartitionView,
  { count, isUsed, upgrade }: { count: number; isUsed: boolean; upgrade: NoteUpgrade },
): Bootstrap | undefined {
  const { holders, assignment } = view;
  const listed = [...holders.peers.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
  if (listed.some(({ claim }) => !claim.disk) || upgrade.missingIn(view).length > 0)
    return undefined;
  const isInherited = isUsed || listed.some(({ claim }) => claim.age === 'old');
  // The others begin without an empty disk that cannot sign, as if it were not there.
  const peers = listed.filter(
    (peer) => !cannotJoin(peer) || dataOf(peer.claim).length > 0 || isUpgrading(peer),
  );
  const founders = isInherited
    ? peers
    : [...new Set(assignment.owners.flat())].map(({ peer }) => peer);
  // An owner that is away cannot sign.
  if (founders.some((peer) => !peers.includes(peer))) return undefined;
  if (!peers.some(isUpgrading) && nodesOf(founders).length < assignment.copies) return undefined;
  const rows = Array.from({ length: count }, (_, partition) =>
    isInherited ? inheritedRowOf(partition, view, peers) : firstRowOf(partition, view, peers),
  );
  // An upgrade needs all disks. Files without a note may be a backup that lacks partitions, and the others then serve.
  const vacant = rows.filter(({ epoch }) => epoch === epochs.vacant).length;
  if (vacant === count || (vacant > 0 && upgrade.needsAllPartitions)) return undefined;
  const id = Math.floor(hashOf(rows) * 2 ** 52).toString(36);
  return { id, rows: new Map(rows.entries()), signers: peers };
}

/**
 * The cluster that a disk of the cluster `own` should join. It then forgets its rows, which may leave `own` unable to go
 * on. So only a cluster that serves every partition can take the disks of one that serves some.
 */
export function clusterToJoin(
  own: string | undefined,
  peers: readonly Peer[],
  count: number,
): string | undefined {
  const byCluster = Map.groupBy(peers, ({ claim }) => claim.cluster);
  byCluster.delete(undefined);
  if (byCluster.size === Number(byCluster.has(own))) return undefined;
  const [best, ...others] = Array.from(byCluster, ([id = '', disks]) => {
    const served = new Set(disks.flatMap(({ claim }) => [...claim.held, ...claim.surplus])).size;
    return { id, disks: disks.length, rank: Number(served > 0) + Number(served === count) };
  }).sort((a, b) => b.rank - a.rank || b.disks - a.disks || (a.id < b.id ? -1 : 1));
  if (best === undefined || best.id === own) return undefined;
  const ownRank = others.find(({ id }) => id === own)?.rank ?? 0;
  return own === undefined || best.rank === 2 || best.rank > ownRank ? best.id : undefined;
}

/** Whether a partition waits, as the claims of its cluster say: it has no holder and none that is about to open its copy, or a blocked one. */
export function isWaiting(
  partition: number,
  holders: readonly Peer[],
  peers: readonly Peer[],
): boolean {
  if (holders.length > 0) return holders.some(({ claim }) => claim.blocked.has(partition));
  const isOpening = ({ claim: { stored, wanted, blocked, failing } }: Peer): boolean =>
    stored.has(partition) &&
    wanted.has(partition) &&
    !blocked.has(partition) &&
    !failing.has(partition);
  return !peers.some(isOpening);
}

/** The first row of an era above `latest`: with the copies that are left, or empty. `undefined` if no server can have one. */
export function givenUpRowOf(
  partition: number,
  view: PartitionView,
  peers: readonly Peer[],
  latest: number,
): Row | undefined {
  const holders = new Set(view.holders.peersOf(partition));
  const copies = peers.filter((peer) => holders.has(peer) || peer.claim.stored.has(partition));
  // All members of this group must answer, so a disk that fails would block it. It still sends its records.
  const sound = copies.filter(({ claim }) => !claim.failing.has(partition));
  const starters = peers.filter((peer) => view.assignment.peersOf(partition).includes(peer));
  const replicas = [sound, copies, starters].find(({ length }) => length > 0);
  if (replicas === undefined) return undefined;
  const epoch = copies.length > 0 ? epochs.inherited : epochs.first;
  const row = { ...unknownRow, epoch, group: groupOf(partition, replicas) };
  const step = Math.floor(latest / erasPerStep) + 1;
  return { ...row, era: step * erasPerStep + Math.floor(hashOf([row]) * erasPerStep) };
}

function firstRowOf(partition: number, view: PartitionView, peers: readonly Peer[]): Row {
  const owners = view.assignment.peersOf(partition);
  return { ...unknownRow, epoch: epochs.first, group: groupOf(partition, owners, peers) };
}

function inheritedRowOf(partition: number, view: PartitionView, peers: readonly Peer[]): Row {
  const holders = new Set(view.holders.peersOf(partition));
  const having = peers.filter((peer) => holders.has(peer) || hasCopyOf(peer, partition));
  if (having.length > 0)
    return { ...unknownRow, epoch: epochs.inherited, group: groupOf(partition, having) };
  return { ...unknownRow, epoch: epochs.vacant, group: peers.slice(0, 1).map(witnessOf) };
}

function hashOf(rows: readonly Row[]): number {
  return rendezvousHash(rows.map(({ epoch, group }) => `${epoch} ${group.join()}`));
}
