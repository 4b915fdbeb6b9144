/** Reads the claims of a service's instances, and decides which instances share their partitions with each other. */

import { partitionsMetaKey } from '../../../model/services/partitions-meta.ts';
import type { ServiceInstance } from '../../api.ts';
import { isCopy } from '../../comparison.ts';
import { identityOf, originalOf, withIdentityOf } from '../../lookup/identity.ts';
import { rendezvousHash } from '../../lookup/rendezvous.ts';
import { decodeClaim, saveNoteCall } from './claim.ts';
import type { Claim } from './claim.ts';
import type { Candidate } from '../placement/placement.ts';

/** An instance that takes part in placement. Immutable: a change of the instance creates a new object. */
export interface Peer extends Candidate {
  /** The instance's identity, as one string. */
  readonly key: string;
  /** Stands for the instance's disk and node in a group. */
  readonly member: string;
  /** The same for all records that come from one run of the instance. */
  readonly process: string;
  readonly instance: ServiceInstance;
  /** The instance as programs get it. A mirror's copy has the node and id of its original. */
  readonly holder: ServiceInstance;
  readonly claim: Claim;
  /** Whether the instance should get requests: it is neither critical nor in maintenance. */
  readonly isUsable: boolean;
}

/** A change of the instance with one identity. A new instance has no `before`, and one that has gone has no `now`. */
export interface PeerChange {
  readonly key: string;
  readonly before: Peer | undefined;
  readonly now: Peer | undefined;
}

/** Instances are immutable, so each is decoded once. */
const decoded = new WeakMap<ServiceInstance, Peer | undefined>();

/** An instance's identity: what placement hashes, and one string for it. */
export function identify(instance: ServiceInstance): Pick<Peer, 'node' | 'id' | 'key'> {
  const [node, id] = identityOf(instance);
  return { node, id, key: JSON.stringify([node, id]) };
}

/**
 * Marks a claim as this instance's, so that a copy of its metadata on another instance counts for nothing. One of the two
 * parts is enough, because a gateway between registries may change either the name or the address.
 */
export function authorOf(
  instance: Pick<ServiceInstance, 'node' | 'id' | 'address' | 'port'>,
): readonly string[] {
  return [identityOf(instance), [instance.address, String(instance.port)]].map((parts) =>
    Math.floor(rendezvousHash(parts) * 36 ** 5).toString(36),
  );
}

/** Stands for a name in a claim, where room is scarce. */
export function shortHashOf(name: string): string {
  return Math.floor(rendezvousHash([name]) * 36 ** 6).toString(36);
}

/** Returns `undefined` for an instance without a claim of its own. */
export function peerOf(instance: ServiceInstance): Peer | undefined {
  const text = instance.meta[partitionsMetaKey];
  if (text === undefined) return undefined;
  return decoded.getOrInsertComputed(instance, () => decodePeer(instance, text));
}

function decodePeer(instance: ServiceInstance, text: string): Peer | undefined {
  const { weight, zone, mode } = instance;
  const claim = decodeClaim(text);
  if (claim === undefined) return undefined;
  const isOwn = authorOf(instance).some((part, at) => part === claim.author[at]);
  if (!isOwn) return undefined;
  const isUsable = mode !== 'maintenance' && instance.status !== 'critical';
  const { node, id, epoch, address, port } = instance;
  const process = JSON.stringify([node, id, epoch, address, port]);
  const original = originalOf(instance);
  const holder = original
    ? Object.freeze(withIdentityOf(instance, { ...instance, node: original[0], id: original[1] }))
    : instance;
  const identity = identify(instance);
  const member = `${claim.disk ?? ''}@${shortHashOf(identity.node)}`;
  const peer = { process, weight, zone, instance, holder, claim, isUsable, member, ...identity };
  decoded.set(holder, peer);
  return peer;
}

export function hasFailed({ instance }: Peer): boolean {
  return instance.nodeStatus === 'failed' && !instance.isStale;
}

/** Whether nothing suggests that an instance, and with it its copies, might be gone. */
export function isCertain(peer: Peer): boolean {
  return peer.isUsable && isAlive(peer);
}

export function isAlive({ instance }: Peer): boolean {
  return instance.nodeStatus === 'alive' && !instance.isStale;
}

/** Whether an instance is certain, and not about to stop. */
export function isLasting(peer: Peer): boolean {
  return isCertain(peer) && peer.instance.mode === 'serving';
}

/** Whether an instance hands its partitions over for good. */
export function isLeaving({ instance, claim }: Peer): boolean {
  return instance.mode === 'draining' && claim.restartMs === 0;
}

export function cannotSave({ claim }: Peer): boolean {
  return claim.failure.startsWith(saveNoteCall);
}

/** Whether a disk fails to save the note with which it would enter a cluster. */
export function cannotJoin(peer: Peer): boolean {
  return peer.claim.disk !== undefined && !peer.claim.cluster && cannotSave(peer);
}

/** Whether an instance lists a copy that it serves, although it may be unusable. */
export function holds({ held, surplus }: Claim, partition: number): boolean {
  return held.has(partition) || surplus.has(partition);
}

/** The partitions of which an instance has an intact copy. */
export function dataOf({ held, surplus, stored }: Claim): readonly number[] {
  return [...held, ...surplus, ...stored];
}

/** Whether an instance has a copy that a first group can inherit, although it does not serve it. */
export function hasCopyOf({ claim }: Peer, partition: number): boolean {
  return claim.stored.has(partition) && !claim.partial.has(partition);
}

/** Two instances on one node fail together, so they count as one copy. */
export function nodesOf(peers: readonly Peer[]): string[] {
  return [...new Set(peers.map(({ node }) => node))];
}

/** Keeps one record of each identity. */
export function freshestOf(records: readonly Peer[]): readonly Peer[] {
  const peers = new Map<string, Peer>();
  for (const peer of records) if (isFresher(peer, peers.get(peer.key))) peers.set(peer.key, peer);
  return [...peers.values()];
}

/** Two records have one identity if one is a mirror's copy, or was left behind by an earlier process. */
function isFresher(peer: Peer, other: Peer | undefined): boolean {
  if (other === undefined) return true;
  const [a, b] = [peer.instance, other.instance];
  if (isCopy(a) === isCopy(b)) return a.epoch > b.epoch;
  // A server that has crashed here may run in the other registry now.
  return hasFailed(peer) === hasFailed(other) ? isCopy(b) : hasFailed(other);
}
