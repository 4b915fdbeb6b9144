/** Decides which instances count for placement, and derives the owners of the partitions from them. */

import { setMember } from '../../../utils/set-member.ts';
import { rendezvousHash } from '../../lookup/rendezvous.ts';
import { dataOf, isLeaving } from '../claims/peers.ts';
import type { Peer, PeerChange } from '../claims/peers.ts';
import { place } from './placement.ts';
import type { Candidate, Layout } from './placement.ts';

/** An instance that counts for placement. It still counts for a grace period after it has gone. */
export interface Assignee extends Candidate {
  /** The instance as it was last seen. */
  peer: Peer;
  /** When the instance failed, vanished or became unusable; `undefined` while it is usable. */
  awaySince: number | undefined;
  /** How long a planned restart may take; 0 unless the instance is away for one. */
  restartMs: number;
}

type Owners = readonly (readonly Assignee[])[];

export class Assignment {
  readonly #options: Layout & { readonly graceMs: number };
  readonly #assignees = new Map<string, Assignee>();
  /** Computed on demand, because a client needs only the holders. */
  #placed: Owners | undefined;
  #owners: Owners | undefined;
  #copies: number | undefined;
  /** The keys of the listed instances that own or hold partitions, and of the critical ones among them. */
  readonly #owning = new Set<string>();
  readonly #critical = new Set<string>();
  /** The keys of the listed instances that drain for good, and still have data. */
  readonly #leaving = new Set<string>();
  /** When each running grace period ends, by key. */
  readonly #graceEnds = new Map<string, number>();
  /** No grace period ends before this time. */
  #expiresAt = Infinity;
  #isOutage = false;
  #isFrozen = false;

  constructor(options: Layout & { readonly graceMs: number }) {
    this.#options = options;
  }

  /** The highest `copies` of any instance. So a rolling deploy raises it with its first server, and lowers it with its last. */
  get copies(): number {
    if (this.#assignees.size === 0) return this.#options.copies;
    const higher = (max: number, { peer }: Assignee): number => Math.max(max, peer.claim.copies);
    return (this.#copies ??= this.#assignees.values().reduce(higher, 1));
  }

  get assignees(): ReadonlyMap<string, Assignee> {
    return this.#assignees;
  }

  /** The owners of each partition. */
  get owners(): Owners {
    if (this.#owners !== undefined) return this.#owners;
    const owners = [...this.#placement];
    const declined = this.#assignees.values().flatMap(({ peer }) => peer.claim.declined);
    for (const partition of new Set(declined)) owners[partition] = this.#ownersOf(partition);
    return (this.#owners = owners);
  }

  /** The owners of a partition, if the instance with the key `willing` did not decline it. */
  peersOf(partition: number, willing?: string): readonly Peer[] {
    const owners =
      willing === undefined ? this.owners[partition] : this.#ownersOf(partition, willing);
    return (owners ?? []).map(({ peer }) => peer);
  }

  #ownersOf(partition: number, willing?: string): readonly Assignee[] {
    const placed = this.#placement[partition] ?? [];
    const declines = ({ peer }: Assignee): boolean =>
      peer.key !== willing && peer.claim.declined.has(partition);
    if (!placed.some(declines)) return placed;
    const owners = [...placed];
    const able = [...this.#assignees.values()].filter(
      (assignee) => assignee.weight > 0 && !declines(assignee),
    );
    for (const [at, owner] of placed.entries()) {
      if (declines(owner))
        owners[at] = substitute(partition, able, owners.toSpliced(at, 1)) ?? owner;
    }
    return owners;
  }

  /**
   * Brings the assignment up to date with the changes, which `peers` already contains, and with the time. Returns when to
   * call it again. Only a hand-over, and the start or end of a freeze or an outage, make it read unchanged instances.
   */
  update(
    peers: ReadonlyMap<string, Peer>,
    changes: readonly PeerChange[],
    now: number,
    isFrozen: boolean,
  ): number {
    for (const { key, now: peer } of changes) {
      if (this.#isOutage && this.#critical.has(key)) this.#restartGrace(key, now);
      this.#classify(key, peer);
    }
    // Such an outage has a shared cause, such as a database. Moving the data to the rest would only overload it.
    const isOutage = this.#critical.size > Math.max(1, this.#owning.size / 2);
    const keys =
      isOutage === this.#isOutage && isFrozen === this.#isFrozen
        ? changes.map(({ key }) => key)
        : new Set([...peers.keys(), ...this.#assignees.keys()]);
    // The instances recover one after the other, so the grace period begins anew when the outage ends.
    if (this.#isOutage && !isOutage) for (const key of this.#critical) this.#restartGrace(key, now);
    this.#isOutage = isOutage;
    this.#isFrozen = isFrozen;
    for (const key of keys) {
      const peer = peers.get(key);
      if (peer !== undefined) this.#admit(peer);
      this.#timeAbsence(key, peer, now);
      this.#classify(key, peer);
    }
    if (this.#leaving.size > 0) this.#endPlannedRestarts(peers);
    if (now >= this.#expiresAt || this.#graceEnds.size === 0) this.#expire(peers, now);
    return this.#expiresAt;
  }

  get #placement(): Owners {
    const layout = { count: this.#options.count, copies: this.copies };
    return (this.#placed ??= place([...this.#assignees.values()], layout));
  }

  #classify(key: string, peer: Peer | undefined): void {
    const isOwning = peer !== undefined && (this.#assignees.has(key) || peer.claim.held.size > 0);
    setMember(this.#owning, key, isOwning);
    setMember(this.#critical, key, isOwning && isOnlyCritical(peer));
    const isLeaver = peer !== undefined && isLeaving(peer) && dataOf(peer.claim).length > 0;
    setMember(this.#leaving, key, isLeaver);
  }

  /**
   * An owner that is away cannot take a partition over, so a hand-over would leave it to a minority of its copies, or to
   * nobody. An instance without groups goes on waiting for such an owner, and all must agree on the owners.
   */
  #endPlannedRestarts(peers: ReadonlyMap<string, Peer>): void {
    const assignees = [...this.#assignees];
    if (assignees.some(([, { peer }]) => peer.claim.disk === undefined)) return;
    for (const [key, { restartMs }] of assignees) {
      if (restartMs > 0) this.#remove(key, peers.get(key));
    }
  }

  /** Starts, suspends or ends the grace period of an assignee. */
  #timeAbsence(key: string, peer: Peer | undefined, now: number): void {
    const assignee = this.#assignees.get(key);
    this.#graceEnds.delete(key);
    if (assignee === undefined) return;
    if (peer?.isUsable === true && peer.instance.mode !== 'draining') return;
    assignee.awaySince ??= now;
    if (this.#isFrozen || (this.#isOutage && peer !== undefined && isOnlyCritical(peer))) return;
    const end = assignee.awaySince + Math.max(this.#options.graceMs, assignee.restartMs);
    this.#graceEnds.set(key, end);
    this.#expiresAt = Math.min(this.#expiresAt, end);
  }

  #restartGrace(key: string, now: number): void {
    const assignee = this.#assignees.get(key);
    if (assignee !== undefined) assignee.awaySince = now;
  }

  #expire(peers: ReadonlyMap<string, Peer>, now: number): void {
    this.#expiresAt = Infinity;
    for (const [key, end] of this.#graceEnds) {
      if (now < end) this.#expiresAt = Math.min(this.#expiresAt, end);
      else this.#remove(key, peers.get(key));
    }
  }

  #admit(peer: Peer): void {
    const { key, node, id, weight, zone, claim } = peer;
    const assignee = this.#assignees.get(key);
    if (assignee !== undefined) {
      const hasDeclines = claim.declined.size + assignee.peer.claim.declined.size > 0;
      if (hasDeclines && assignee.peer !== peer) this.#owners = undefined;
      if (claim.copies !== assignee.peer.claim.copies) this.#forgetPlacement();
      assignee.peer = peer;
    }
    if (peer.instance.mode === 'draining') {
      if (claim.restartMs === 0) this.#remove(key, peer);
      else if (assignee !== undefined) assignee.restartMs = claim.restartMs;
      return;
    }
    // A process that starts during an outage has never seen the owners usable.
    const isInOutage = this.#isOutage && isOnlyCritical(peer) && claim.held.size > 0;
    if (!peer.isUsable && (assignee !== undefined || !isInOutage)) return;
    if (assignee?.weight === weight && assignee.zone === zone) {
      assignee.awaySince = undefined;
      assignee.restartMs = 0;
      return;
    }
    this.#assignees.set(key, { node, id, weight, zone, peer, awaySince: undefined, restartMs: 0 });
    this.#forgetPlacement();
  }

  #remove(key: string, listed: Peer | undefined): void {
    this.#graceEnds.delete(key);
    if (this.#assignees.delete(key)) this.#forgetPlacement();
    this.#classify(key, listed);
  }

  #forgetPlacement(): void {
    this.#copies = undefined;
    this.#placed = undefined;
    this.#owners = undefined;
  }
}

function isOnlyCritical({ instance }: Peer): boolean {
  return instance.mode === 'serving' && instance.status === 'critical';
}

/** The instance that stands in for an owner. It is on another node than the other owners, and if possible in another zone. */
function substitute(
  partition: number,
  able: readonly Assignee[],
  others: readonly Assignee[],
): Assignee | undefined {
  const rankOf = ({ node, id, zone }: Assignee): number =>
    Number(others.some((other) => other.zone === zone)) +
    rendezvousHash([String(partition), node, id]);
  return able
    .filter(({ node }) => others.every((other) => other.node !== node))
    .sort((a, b) => rankOf(a) - rankOf(b))[0];
}
