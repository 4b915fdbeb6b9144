/** Follows the instances of a service, and derives the holders and the owners of its partitions. */

import { Subject, Subscription } from 'rxjs';
import type { Observable } from 'rxjs';

import { FolkmootError } from '../../model/error.ts';
import { partitionsMetaKey } from '../../model/partitions-meta.ts';
import type { NodeLogger } from '../../node/logger.ts';
import type { Registry, ServiceInstance } from '../api.ts';
import type { Clock } from '../clock.ts';
import { isCopy } from '../comparison.ts';
import { identityOf } from '../lookup/identity.ts';
import { decodeClaim } from './claim.ts';
import { HolderTable } from './holder-table.ts';
import type { Peer } from './holder-table.ts';
import { place } from './placement.ts';
import type { Candidate, Layout } from './placement.ts';

export interface PartitionViewOptions extends Layout {
  readonly registry: Pick<Registry, 'watch' | 'freeze' | 'freeze$'>;
  readonly service: string;
  readonly graceMs: number;
  readonly clock: Clock;
  readonly log: NodeLogger;
}

/** An instance's place among the owners. It outlasts the instance by `graceMs`. */
export interface Seat extends Candidate {
  /** The instance as it was last seen. */
  peer: Peer;
  /** When the instance failed, vanished or became unusable; `undefined` while it is usable. */
  awaySince: number | undefined;
}

/** Maximum number of nodes that the message of a conflict names. */
const namedNodesMax = 10;

export class PartitionView {
  readonly holders: HolderTable;
  /** Set while some instance has another `count` or `copies`. Such instances are otherwise ignored. */
  conflict: FolkmootError | undefined;
  readonly #options: PartitionViewOptions;
  readonly #peers = new WeakMap<ServiceInstance, Peer | undefined>();
  readonly #seats = new Map<string, Seat>();
  readonly #changed = new Subject<readonly number[]>();
  readonly #subscription = new Subscription();
  /** Computed on demand, because a client needs only the holders. */
  #owners: readonly (readonly Seat[])[] | undefined;
  #cancelExpiry: (() => void) | undefined;

  constructor(options: PartitionViewOptions) {
    const { registry, service, count } = options;
    this.#options = options;
    this.holders = new HolderTable(count);
    this.#subscription.add(registry.freeze$.subscribe(() => this.#reseat([])));
    this.#subscription.add(
      registry.watch(service, { healthy: false }).subscribe({
        next: ({ instances }) => this.#update(instances),
        complete: () => this.close(),
      }),
    );
  }

  /** Emits after any change, with the partitions whose holders have changed. Completes when the view is closed. */
  get changed$(): Observable<readonly number[]> {
    return this.#changed.asObservable();
  }

  get isFrozen(): boolean {
    return this.#options.registry.freeze.isFrozen;
  }

  /** The owners of each partition. */
  get owners(): readonly (readonly Seat[])[] {
    return (this.#owners ??= place([...this.#seats.values()], this.#options));
  }

  /** Whether an instance that held the partition is away, and may still return within its grace period. */
  isHolderAway(partition: number, except: string): boolean {
    for (const { peer, awaySince } of this.#seats.values()) {
      if (awaySince === undefined || peer.key === except) continue;
      if (peer.claim.held.includes(partition) || peer.claim.surplus.includes(partition))
        return true;
    }
    return false;
  }

  close(): void {
    this.#subscription.unsubscribe();
    this.#cancelExpiry?.();
    this.#changed.complete();
  }

  #update(instances: readonly ServiceInstance[]): void {
    const { count, copies } = this.#options;
    const peers = new Map<string, Peer>();
    const others: Peer[] = [];
    for (const instance of instances) {
      if (!this.#peers.has(instance)) this.#peers.set(instance, peerOf(instance));
      const peer = this.#peers.get(instance);
      if (peer === undefined) continue;
      if (peer.claim.count !== count || peer.claim.copies !== copies) others.push(peer);
      else if (isFresher(instance, peers.get(peer.key)?.instance)) peers.set(peer.key, peer);
    }
    this.#noteConflict(others);
    this.#reseat(this.holders.update(peers));
  }

  /** Brings the seats up to date with the listed instances and the time, and announces the change. */
  #reseat(changed: readonly number[]): void {
    const { clock, graceMs } = this.#options;
    const { peers } = this.holders;
    const now = clock.now();
    for (const peer of peers.values()) this.#seat(peer);
    let expiresAt = Infinity;
    for (const [key, seat] of this.#seats) {
      if (peers.get(key)?.isUsable === true) continue;
      seat.awaySince ??= now;
      if (this.isFrozen) continue;
      if (now >= seat.awaySince + graceMs) this.#unseat(key);
      else expiresAt = Math.min(expiresAt, seat.awaySince + graceMs);
    }
    this.#cancelExpiry?.();
    if (expiresAt !== Infinity) {
      this.#cancelExpiry = clock.after(Math.ceil(expiresAt - now), () => this.#reseat([]));
    }
    this.#changed.next(changed);
  }

  #seat(peer: Peer): void {
    const { key, node, id, weight, zone } = peer;
    const seat = this.#seats.get(key);
    if (seat !== undefined) seat.peer = peer;
    if (peer.instance.mode === 'draining') return this.#unseat(key);
    if (!peer.isUsable) return;
    if (seat?.weight === weight && seat.zone === zone) {
      seat.awaySince = undefined;
      return;
    }
    this.#seats.set(key, { node, id, weight, zone, peer, awaySince: undefined });
    this.#owners = undefined;
  }

  #unseat(key: string): void {
    if (this.#seats.delete(key)) this.#owners = undefined;
  }

  #noteConflict(others: readonly Peer[]): void {
    const { service, log } = this.#options;
    const conflict = others.length === 0 ? undefined : conflictError(this.#options, others);
    if (conflict?.message === this.conflict?.message) return;
    this.conflict = conflict;
    if (conflict === undefined) return;
    log.error({ service, err: conflict }, 'instances disagree about their partitions');
  }
}

/** An instance's identity: what placement hashes, and one string for it. */
export function identify(instance: ServiceInstance): Pick<Peer, 'node' | 'id' | 'key'> {
  const [node, id] = identityOf(instance);
  return { node, id, key: JSON.stringify([node, id]) };
}

/** Returns `undefined` for an instance that has failed, or that takes no part in placement. */
function peerOf(instance: ServiceInstance): Peer | undefined {
  const { meta, weight, zone, mode, status, nodeStatus, isStale } = instance;
  const claim = decodeClaim(meta[partitionsMetaKey] ?? '');
  if (claim === undefined || (nodeStatus === 'failed' && !isStale)) return undefined;
  const isUsable = mode !== 'maintenance' && status !== 'critical';
  return { ...identify(instance), weight, zone, instance, claim, isUsable };
}

/** Two records have one identity if one is a mirror's copy, or was left behind by an earlier process. */
function isFresher(a: ServiceInstance, b: ServiceInstance | undefined): boolean {
  if (b === undefined) return true;
  return isCopy(a) === isCopy(b) ? a.epoch > b.epoch : isCopy(b);
}

function conflictError(own: PartitionViewOptions, others: readonly Peer[]): FolkmootError {
  const { service, count, copies } = own;
  const named = others
    .slice(0, namedNodesMax)
    .map(({ node, claim }) => `${node} has count ${claim.count} and copies ${claim.copies}`);
  if (others.length > named.length) named.push(`${others.length - named.length} more differ`);
  const message = `The partitions of ${service} have count ${count} and copies ${copies} here, but ${named.join('; ')}. Give the same values everywhere.`;
  const option = others.some(({ claim }) => claim.count !== count) ? 'count' : 'copies';
  const nodes = [...new Set(others.map(({ node }) => node))];
  return new FolkmootError('ERR_OPTION', message, { option, value: own[option], nodes });
}
