/** Follows the instances of a service, and derives the holders and the owners of its partitions. */

import { Subject, Subscription } from 'rxjs';
import type { Observable } from 'rxjs';

import { FolkmootError } from '../../model/error.ts';
import type { NodeLogger } from '../../node/logger.ts';
import type { Registry, ServiceInstance } from '../api.ts';
import type { Clock } from '../clock.ts';
import { HolderTable } from './holder-table.ts';
import { byLayout, dataOf, hasFailed, isLegacy, peerOf } from './peers.ts';
import type { Peer } from './peers.ts';
import type { Layout } from './placement.ts';
import { Assignment } from './assignment.ts';

export interface PartitionViewOptions extends Layout {
  readonly registry: Pick<Registry, 'watch' | 'freeze' | 'freeze$'>;
  readonly service: string;
  readonly graceMs: number;
  readonly clock: Clock;
  readonly log: NodeLogger;
}

/** Maximum number of nodes that the message of a conflict names. */
const namedNodesMax = 10;

export class PartitionView {
  readonly holders: HolderTable;
  readonly assignment: Assignment;
  /** Set while some instance has another layout. Such instances are otherwise ignored. */
  conflict: FolkmootError | undefined;
  readonly #options: PartitionViewOptions;
  /** The instances that have another layout. */
  #others: readonly Peer[] = [];
  /** For each partition that has lost its last copy, the node that had it. */
  readonly #lastSeen = new Map<number, string>();
  readonly #changed = new Subject<readonly number[]>();
  readonly #subscription = new Subscription();
  #cancelExpiry: (() => void) | undefined;

  constructor(options: PartitionViewOptions) {
    const { registry, service, count } = options;
    this.#options = options;
    this.holders = new HolderTable(count);
    this.assignment = new Assignment(options);
    this.#subscription.add(registry.freeze$.subscribe(() => this.#reassign([])));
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

  /** Whether the instances with another layout are the running service, and not a stray registration beside it. */
  get isOutvoted(): boolean {
    const running = this.#others.filter(({ claim }) => dataOf(claim).length > 0);
    // A claim without an author may have been copied from anywhere, so it needs a second one.
    const isCredible = running.length > 1 || running.some(({ claim }) => !isLegacy(claim));
    return isCredible && running.length > this.holders.peers.size;
  }

  /** Whether another instance is opening its copy of a partition, or is away with one and may still return. */
  isCopyExpected(partition: number, except: string): boolean {
    for (const { key, claim } of this.holders.peers.values()) {
      if (key !== except && claim.stored.has(partition) && !claim.declined.has(partition))
        return true;
    }
    for (const { peer, awaySince } of this.assignment.assignees.values()) {
      if (awaySince === undefined || peer.key === except) continue;
      if (dataOf(peer.claim).includes(partition)) return true;
    }
    return false;
  }

  /** Groups those of the partitions that have lost their last copy by the node that had it. */
  lastSeenOf(partitions: Iterable<number>): ReadonlyMap<string, ReadonlySet<number>> {
    const byNode = new Map<string, Set<number>>();
    for (const partition of partitions) {
      const node = this.#lastSeen.get(partition);
      if (node !== undefined)
        byNode.set(node, (byNode.get(node) ?? new Set<number>()).add(partition));
    }
    return byNode;
  }

  close(): void {
    this.#subscription.unsubscribe();
    this.#cancelExpiry?.();
    this.#changed.complete();
  }

  #update(instances: readonly ServiceInstance[]): void {
    const live = instances.flatMap((one) => peerOf(one) ?? []).filter((peer) => !hasFailed(peer));
    const { peers, others } = byLayout(live, this.#options);
    const before = this.holders.peers;
    this.#others = others;
    this.#noteConflict(others);
    const changed = this.holders.update(peers);
    this.#noteLosses([...before.values()].filter((peer) => peers.get(peer.key) !== peer));
    this.#reassign(changed);
  }

  /** Brings the assignment up to date with the listed instances and the time, and announces the change. */
  #reassign(changed: readonly number[]): void {
    const { clock } = this.#options;
    const now = clock.now();
    const expiresAt = this.assignment.update(this.holders.peers, now, this.isFrozen);
    this.#cancelExpiry?.();
    if (expiresAt !== Infinity) {
      this.#cancelExpiry = clock.after(Math.ceil(expiresAt - now), () => this.#reassign([]));
    }
    this.#changed.next(changed);
  }

  /** Warns of the partitions whose last copy was on one of these instances, which have changed or gone. */
  #noteLosses(former: readonly Peer[]): void {
    const { service, log } = this.#options;
    const peers = [...this.holders.peers.values()];
    const isLost = (partition: number): boolean =>
      this.holders.copiesOf(partition).length === 0 &&
      !peers.some(({ claim }) => claim.stored.has(partition));
    // A server that has started since the loss learns of it from the others.
    for (const [node, partitions] of peers.flatMap(({ claim }) => [...claim.lastSeen])) {
      for (const one of partitions) if (!this.#lastSeen.has(one)) this.#lastSeen.set(one, node);
    }
    for (const one of this.#lastSeen.keys()) if (!isLost(one)) this.#lastSeen.delete(one);
    for (const { node, claim, instance } of former) {
      // The orderly stop of a whole service is no loss.
      if (instance.mode === 'draining' && peers.every((peer) => peer.instance.mode === 'draining'))
        continue;
      const partitions = [...new Set(dataOf(claim).filter(isLost))];
      if (partitions.length === 0) continue;
      for (const partition of partitions) this.#lastSeen.set(partition, node);
      log.warn({ service, node, partitions }, 'partitions have lost their last copy');
    }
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

function conflictError(own: PartitionViewOptions, others: readonly Peer[]): FolkmootError {
  const { service, count, copies } = own;
  const named = others
    .slice(0, namedNodesMax)
    .map(({ node, claim }) => `${node} has count ${claim.count} and copies ${claim.copies}`);
  if (others.length > named.length) named.push(`${others.length - named.length} more differ`);
  const option = others.some(({ claim }) => claim.count !== count) ? 'count' : 'copies';
  const message = `The partitions of ${service} have count ${count} and copies ${copies} here, but ${named.join('; ')}. Give the same ${option} everywhere.`;
  const nodes = [...new Set(others.map(({ node }) => node))];
  return new FolkmootError('ERR_OPTION', message, { option, value: own[option], nodes });
}
