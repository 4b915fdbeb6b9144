/** Decides which group to propose, and when. Any group with a replica is safe, so this is about progress and placement. */

import { rendezvousHash } from '../../lookup/rendezvous.ts';
import { compareBallots, diskOf, epochs, hasDisk, isSafe, isWitness, nodeOf } from './agreement.ts';
import type { Ballot, Group, Member } from './agreement.ts';
import { copiesMax } from '../claims/claim.ts';
import type { GroupHealth } from './group-health.ts';
import { cannotSave, isLasting, isLeaving } from '../claims/peers.ts';
import type { Peer } from '../claims/peers.ts';

/** An even number of replicas gets a witness from `others`, so that half of them can replace the other half. */
export function groupOf(
  partition: number,
  replicas: readonly Peer[],
  others: Iterable<Peer> = [],
): Group {
  const group = [...new Map(replicas.map(({ node, member }) => [node, member])).values()];
  if (group.length % 2 === 1) return group.sort();
  const rankOf = (peer: Peer): number =>
    copiesMax * Number(!isLasting(peer)) +
    sharingZoneWith(peer, replicas) +
    rendezvousHash([String(partition), peer.key]);
  const [witness] = [...others]
    .filter(({ node }) => replicas.every((replica) => replica.node !== node))
    .sort((a, b) => rankOf(a) - rankOf(b));
  return (witness ? [...group, witnessOf(witness)] : group).sort();
}

export function witnessOf({ member }: Peer): Member {
  return `${diskOf(member)}@`;
}

/** The serving replicas and a new copy, less those that then have no place. */
export function nextGroupOf(health: GroupHealth, joiner?: Peer): Group {
  const { view, disks, partition } = health;
  const owners = health.ownersWith(joiner);
  const displaced = displacedOf(health);
  const able = [...(joiner ? [joiner] : []), ...health.serving].filter((one) => one !== displaced);
  const rankOf = (peer: Peer): number => (owners.includes(peer) ? 0 : isLeaving(peer) ? 2 : 1);
  const isCovered = owners.length > 0 && owners.every((owner) => able.includes(owner));
  const replicas = isCovered ? owners : able.toSorted((a, b) => rankOf(a) - rankOf(b));
  return groupOf(partition, replicas.slice(0, view.assignment.copies), disks.values());
}

/** The ballot that this disk should begin as the leader. A new copy begins its own first ballot. */
export function ballotFor(self: Member, health: GroupHealth): Ballot | undefined {
  const { view, row, received } = health;
  const leader = health.serving.find((peer) => !cannotSave(peer));
  if (leader?.member !== self || !health.isAlive || view.isFrozen) return undefined;
  const { promised } = row;
  if (promised === undefined) {
    if (!isOutdated(health)) return undefined;
    const next = nextGroupOf(health);
    const isNew = row.epoch === epochs.inherited || next.join() !== row.group.join();
    return isNew ? { round: 1, next } : undefined;
  }
  const isExpected = promised.next.every((member) => health.isExpected(member));
  const isJoining = ({ member }: Peer): boolean =>
    promised.next.includes(member) &&
    !hasDisk(health.replicas, member) &&
    health.isExpected(member);
  const wished = isExpected
    ? withoutFailing(health, promised.next)
    : nextGroupOf(health, health.holders.find(isJoining));
  if (isExpected && wished === promised.next && isSafe(row, received)) return undefined;
  const next = boundGroupOf(health) ?? wished;
  return next.join() === promised.next.join() ? undefined : { round: promised.round + 1, next };
}

/** The group that has the highest vote, and so may have been chosen, unless most of it is gone. */
export function boundGroupOf(health: GroupHealth): Group | undefined {
  const votes = health.answers.flatMap(({ voted }) => voted ?? []);
  const next = votes.sort(compareBallots).at(-1)?.next;
  return next && health.isViable(next) ? next : undefined;
}

/** Full disks can send their records, but not take each other's. If no replica can sync, the new copy goes on alone. */
function withoutFailing(health: GroupHealth, next: Group): Group {
  if (!health.holding.every((peer) => health.isFailing(peer))) return next;
  const joiners = next.filter((one) => !isWitness(one) && !hasDisk(health.replicas, one));
  return joiners.length > 0 && joiners.length < next.length ? joiners : next;
}

function isOutdated(health: GroupHealth): boolean {
  const { view, disks, row, replicas, serving } = health;
  const isComplete = serving.length === replicas.length;
  if (row.epoch === epochs.inherited) return isComplete;
  const isWiped = (member: Member): boolean =>
    !health.peerOf(member) && disks.values().some((peer) => nodeOf(peer.member) === nodeOf(member));
  if (health.intact.length < replicas.length || replicas.some(isWiped)) return true;
  const isRenamed = ({ member }: Peer): boolean => !replicas.includes(member);
  if (serving.some(isRenamed) || displacedOf(health) !== undefined) return true;
  const owners = health.ownersWith();
  const isCovered = owners.length > 0 && owners.every((owner) => serving.includes(owner));
  const hasSurplus = replicas.length > view.assignment.copies || serving.some(isLeaving);
  return (isCovered && hasSurplus) || (isComplete && hasBetterWitness(health));
}

/**
 * The replica that leaves first, so that another instance on its node can join: a group has no place for both. That costs
 * a copy. So it is never the last replica, and only one leaves at a time, after all other owners have joined.
 */
function displacedOf(health: GroupHealth): Peer | undefined {
  const { serving } = health;
  const displaced = health
    .ownersWith()
    .filter((owner) => !serving.includes(owner) && health.peerOf(owner.member))
    .map((owner) => serving.find(({ node }) => node === owner.node));
  return serving.length > 1 && !displaced.includes(undefined) ? displaced[0] : undefined;
}

/** Like an owner, a witness keeps its place while it is away for `graceMs`, or for a planned restart. */
function hasBetterWitness(health: GroupHealth): boolean {
  const { view, disks, partition, row, serving } = health;
  if (serving.length % 2 === 1) return false;
  const wanted = groupOf(partition, serving, disks.values()).find(isWitness);
  const best = wanted === undefined ? undefined : health.peerOf(wanted);
  if (best === undefined || !isLasting(best)) return false;
  const witnesses = row.group.filter(isWitness);
  const { assignees } = view.assignment;
  const current = assignees.values().find(({ peer }) => hasDisk(witnesses, peer.member))?.peer;
  return !current || sharingZoneWith(best, serving) < sharingZoneWith(current, serving);
}

function sharingZoneWith({ zone }: Peer, replicas: readonly Peer[]): number {
  return replicas.filter((replica) => replica.zone === zone).length;
}
