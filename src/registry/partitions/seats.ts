/** Decides which instances count for placement, and derives the owners of the partitions from them. */

import { rendezvousHash } from '../lookup/rendezvous.ts';
import type { Peer } from './peers.ts';
import { place } from './placement.ts';
import type { Candidate, Layout } from './placement.ts';

/** An instance's place among the owners. It outlasts the instance by a grace period. */
export interface Seat extends Candidate {
  /** The instance as it was last seen. */
  peer: Peer;
  /** When the instance failed, vanished or became unusable; `undefined` while it is usable. */
  awaySince: number | undefined;
  /** How long a planned restart may take; 0 unless the instance is away for one. */
  restartMs: number;
}

type Owners = readonly (readonly Seat[])[];

export class Seats {
  readonly #options: Layout & { readonly graceMs: number };
  readonly #seats = new Map<string, Seat>();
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

  get all(): ReadonlyMap<string, Seat> {
    return this.#seats;
  }

  /** The owners of each partition. */
  get owners(): Owners {
    return (this.#owners ??= this.#placement.map((_, partition) => this.ownersOf(partition)));
  }

  /** The owners of a partition, if the instance with the key `willing` did not decline it. */
  ownersOf(partition: number, willing?: string): readonly Seat[] {
    const placed = this.#placement[partition] ?? [];
    const declines = ({ peer }: Seat): boolean =>
      peer.key !== willing && peer.claim.declined.has(partition);
    if (!placed.some(declines)) return placed;
    const owners = [...placed];
    const able = [...this.#seats.values()].filter((seat) => seat.weight > 0 && !declines(seat));
    for (const [at, owner] of placed.entries()) {
      if (declines(owner))
        owners[at] = substitute(partition, able, owners.toSpliced(at, 1)) ?? owner;
    }
    return owners;
  }

  /** Brings the seats up to date with the listed instances and the time. Returns when the next seat expires. */
  update(peers: ReadonlyMap<string, Peer>, now: number, isFrozen: boolean): number {
    const wasOutage = this.#isOutage;
    this.#isOutage = this.#areMostCritical(peers);
    for (const peer of peers.values()) this.#seat(peer);
    let expiresAt = Infinity;
    for (const [key, seat] of this.#seats) {
      const peer = peers.get(key);
      if (peer?.isUsable === true && peer.instance.mode !== 'draining') continue;
      const isCritical = peer !== undefined && isOnlyCritical(peer);
      // The instances recover one after the other, so the grace period begins anew when the outage ends.
      if (isCritical && wasOutage) seat.awaySince = now;
      seat.awaySince ??= now;
      if (isFrozen || (isCritical && this.#isOutage)) continue;
      const end = seat.awaySince + Math.max(this.#options.graceMs, seat.restartMs);
      if (now >= end) this.#unseat(key);
      else expiresAt = Math.min(expiresAt, end);
    }
    const given = Array.from(this.#seats.values(), ({ peer }) => peer.claim.copies);
    const copies = given.length === 0 ? this.#options.copies : Math.max(...given);
    if (copies !== this.#copies) this.#forgetPlacement();
    this.#copies = copies;
    return expiresAt;
  }

  get #placement(): Owners {
    const layout = { count: this.#options.count, copies: this.#copies };
    return (this.#placed ??= place([...this.#seats.values()], layout));
  }

  /** Such an outage has a shared cause, such as a database. Moving the data to the rest would only overload it. */
  #areMostCritical(peers: ReadonlyMap<string, Peer>): boolean {
    const owning = [...peers.values()].filter(
      ({ key, claim }) => this.#seats.has(key) || claim.held.length > 0,
    );
    const critical = owning.filter(isOnlyCritical).length;
    return critical > 1 && critical > owning.length / 2;
  }

  #seat(peer: Peer): void {
    const { key, node, id, weight, zone, claim } = peer;
    const seat = this.#seats.get(key);
    if (seat !== undefined) {
      const hasDeclines = claim.declined.size + seat.peer.claim.declined.size > 0;
      if (hasDeclines && seat.peer !== peer) this.#owners = undefined;
      seat.peer = peer;
    }
    if (peer.instance.mode === 'draining') {
      if (claim.restartMs === 0) this.#unseat(key);
      else if (seat !== undefined) seat.restartMs = claim.restartMs;
      return;
    }
    // A process that starts during an outage has never seen the owners usable.
    const isInOutage = this.#isOutage && isOnlyCritical(peer) && claim.held.length > 0;
    if (!peer.isUsable && (seat !== undefined || !isInOutage)) return;
    if (seat?.weight === weight && seat.zone === zone) {
      seat.awaySince = undefined;
      seat.restartMs = 0;
      return;
    }
    this.#seats.set(key, { node, id, weight, zone, peer, awaySince: undefined, restartMs: 0 });
    this.#forgetPlacement();
  }

  #unseat(key: string): void {
    if (this.#seats.delete(key)) this.#forgetPlacement();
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
  able: readonly Seat[],
  others: readonly Seat[],
): Seat | undefined {
  const rankOf = ({ node, id, zone }: Seat): number =>
    Number(others.some((other) => other.zone === zone)) +
    rendezvousHash([String(partition), node, id]);
  return able
    .filter(({ node }) => others.every((other) => other.node !== node))
    .sort((a, b) => rankOf(a) - rankOf(b))[0];
}
