/** Decides which instances count for placement, and derives the owners of the partitions from them. */

import { rendezvousHash } from '../lookup/rendezvous.ts';
import type { Peer } from './peers.ts';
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
  #copies: number;
  #isOutage = false;

  constructor(options: Layout & { readonly graceMs: number }) {
    this.#options = options;
    this.#copies = options.copies;
  }

  /** The highest `copies` of any instance. So a rolling deploy raises it with its first server, and lowers it with its last. */
  get copies(): number {
    return this.#copies;
  }

  get assignees(): ReadonlyMap<string, Assignee> {
    return this.#assignees;
  }

  /** The owners of each partition. */
  get owners(): Owners {
    return (this.#owners ??= this.#placement.map((_, partition) => this.ownersOf(partition)));
  }

  /** The owners of a partition, if the instance with the key `willing` did not decline it. */
  ownersOf(partition: number, willing?: string): readonly Assignee[] {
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

  /** Brings the assignment up to date with the listed instances and the time. Returns when the next assignee expires. */
  update(peers: ReadonlyMap<string, Peer>, now: number, isFrozen: boolean): number {
    const wasOutage = this.#isOutage;
    this.#isOutage = this.#areMostCritical(peers);
    for (const peer of peers.values()) this.#admit(peer);
    let expiresAt = Infinity;
    for (const [key, assignee] of this.#assignees) {
      const peer = peers.get(key);
      if (peer?.isUsable === true && peer.instance.mode !== 'draining') continue;
      const isCritical = peer !== undefined && isOnlyCritical(peer);
      // The instances recover one after the other, so the grace period begins anew when the outage ends.
      if (isCritical && wasOutage) assignee.awaySince = now;
      assignee.awaySince ??= now;
      if (isFrozen || (isCritical && this.#isOutage)) continue;
      const end = assignee.awaySince + Math.max(this.#options.graceMs, assignee.restartMs);
      if (now >= end) this.#remove(key);
      else expiresAt = Math.min(expiresAt, end);
    }
    const given = Array.from(this.#assignees.values(), ({ peer }) => peer.claim.copies);
    const copies = given.length === 0 ? this.#options.copies : Math.max(...given);
    if (copies !== this.#copies) this.#forgetPlacement();
    this.#copies = copies;
    return expiresAt;
  }

  get #placement(): Owners {
    const layout = { count: this.#options.count, copies: this.#copies };
    return (this.#placed ??= place([...this.#assignees.values()], layout));
  }

  /** Such an outage has a shared cause, such as a database. Moving the data to the rest would only overload it. */
  #areMostCritical(peers: ReadonlyMap<string, Peer>): boolean {
    const owning = [...peers.values()].filter(
      ({ key, claim }) => this.#assignees.has(key) || claim.held.length > 0,
    );
    const critical = owning.filter(isOnlyCritical).length;
    return critical > 1 && critical > owning.length / 2;
  }

  #admit(peer: Peer): void {
    const { key, node, id, weight, zone, claim } = peer;
    const assignee = this.#assignees.get(key);
    if (assignee !== undefined) {
      const hasDeclines = claim.declined.size + assignee.peer.claim.declined.size > 0;
      if (hasDeclines && assignee.peer !== peer) this.#owners = undefined;
      assignee.peer = peer;
    }
    if (peer.instance.mode === 'draining') {
      if (claim.restartMs === 0) this.#remove(key);
      else if (assignee !== undefined) assignee.restartMs = claim.restartMs;
      return;
    }
    // A process that starts during an outage has never seen the owners usable.
    const isInOutage = this.#isOutage && isOnlyCritical(peer) && claim.held.length > 0;
    if (!peer.isUsable && (assignee !== undefined || !isInOutage)) return;
    if (assignee?.weight === weight && assignee.zone === zone) {
      assignee.awaySince = undefined;
      assignee.restartMs = 0;
      return;
    }
    this.#assignees.set(key, { node, id, weight, zone, peer, awaySince: undefined, restartMs: 0 });
    this.#forgetPlacement();
  }

  #remove(key: string): void {
    if (this.#assignees.delete(key)) this.#forgetPlacement();
  }

  #forgetPlacement(): void {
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
