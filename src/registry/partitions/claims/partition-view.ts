/** Follows the instances of a service, and derives the holders and the owners of its partitions. */

import { Subject, Subscription } from 'rxjs';

import { FolkmootError } from '../../../model/error.ts';
import type { NodeLogger } from '../../../node/logger.ts';
import type { ChangeSet, Registry, ServiceInstance } from '../../api.ts';
import type { Clock } from '../../clock.ts';
import { byNodeAndId } from '../../view/instance-list.ts';
import { HolderTable } from './holder-table.ts';
import { LostCopies } from './lost-copies.ts';
import { dataOf, freshestOf, hasFailed, nodesOf, peerOf } from './peers.ts';
import type { Peer, PeerChange } from './peers.ts';
import type { Layout } from '../placement/placement.ts';
import { Assignment } from '../placement/assignment.ts';

/** What all parts of one service's partitions share, on a client too. */
export interface ServiceContext extends Layout {
  /** The registry to read. */
  readonly registry: Registry;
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
  readonly lost: LostCopies;
  /** Set while some instance has another layout. Such instances are otherwise ignored. */
  conflict: FolkmootError | undefined;
  readonly #options: ServiceContext;
  /** The instances that have another layout. */
  readonly #others = new Set<Peer>();
  /** The remaining instances that have not failed, by identity. Only the freshest of each identity counts. */
  readonly #records = new Map<string, Set<Peer>>();
  readonly #changed = new Subject<readonly number[]>();
  /** Emits after any change, with the partitions whose holders have changed. Completes when the view is closed. */
  readonly changed$ = this.#changed.asObservable();
  readonly #subscription = new Subscription();
  #cancelExpiry: (() => void) | undefined;

  constructor(options: ServiceContext) {
    const { registry, service, count } = options;
    this.#options = options;
    this.holders = new HolderTable(count);
    this.lost = new LostCopies(count);
    this.assignment = new Assignment(options);
    this.#subscription.add(registry.freeze$.subscribe(() => this.#apply([])));
    this.#subscription.add(
      registry.watch(service, { healthy: false }).subscribe({
        next: (changes) => this.#apply(this.#peerChangesOf(changes)),
        complete: () => this.close(),
      }),
    );
  }

  get isFrozen(): boolean {
    return this.#options.registry.freeze.isFrozen;
  }

  /** Whether the instances with another layout are the running service, and not a stray registration beside it. */
  get isOutvoted(): boolean {
    const running = [...this.#others].filter(({ claim }) => dataOf(claim).length > 0);
    return running.length > this.holders.peers.size;
  }

  close(): void {
    this.#subscription.unsubscribe();
    this.#cancelExpiry?.();
    this.#changed.complete();
  }

  #peerChangesOf({ added, removed, changed, previous }: ChangeSet): readonly PeerChange[] {
    const gone = livePeersOf([...removed, ...previous]);
    const come = livePeersOf([...added, ...changed]);
    const agrees = ({ claim }: Peer): boolean => claim.count === this.#options.count;
    const setOf = (peer: Peer): Set<Peer> =>
      agrees(peer) ? this.#records.getOrInsertComputed(peer.key, () => new Set()) : this.#others;
    for (const peer of gone) setOf(peer).delete(peer);
    for (const peer of come) setOf(peer).add(peer);
    const touched = [...gone, ...come];
    if (!touched.every(agrees)) this.#trackConflict(inOrder(this.#others));
    const changes: PeerChange[] = [];
    for (const key of new Set(touched.filter(agrees).map((peer) => peer.key))) {
      const before = this.holders.peers.get(key);
      const [now] = freshestOf(inOrder(this.#records.get(key) ?? []));
      if (now === undefined) this.#records.delete(key);
      if (now !== before) changes.push({ key, before, now });
    }
    return changes;
  }

  /** Brings everything up to date with the changes and the time, and announces that. */
  #apply(changes: readonly PeerChange[]): void {
    const { service, clock, log } = this.#options;
    const changed = this.holders.update(changes);
    for (const loss of this.lost.update(changes)) {
      log.warn({ service, ...loss }, 'partitions have lost their last copy');
    }
    const now = clock.now();
    const expiresAt = this.assignment.update(this.holders.peers, changes, now, this.isFrozen);
    this.#cancelExpiry?.();
    if (expiresAt !== Infinity) {
      this.#cancelExpiry = clock.after(Math.ceil(expiresAt - now), () => this.#apply([]));
    }
    this.#changed.next(changed);
  }

  #trackConflict(others: readonly Peer[]): void {
    const { service, log } = this.#options;
    const conflict = others.length === 0 ? undefined : conflictError(this.#options, others);
    if (conflict?.message === this.conflict?.message) return;
    this.conflict = conflict;
    if (conflict === undefined) return;
    log.error({ service, err: conflict }, 'instances disagree about their partitions');
  }
}

function livePeersOf(instances: readonly ServiceInstance[]): readonly Peer[] {
  return instances.flatMap((one) => peerOf(one) ?? []).filter((peer) => !hasFailed(peer));
}

/** No result may depend on the order in which a node has heard of the instances. */
function inOrder(peers: Iterable<Peer>): readonly Peer[] {
  return [...peers].sort((a, b) => byNodeAndId(a.instance, b.instance));
}

function conflictError(own: ServiceContext, others: readonly Peer[]): FolkmootError {
  const { service, count, copies } = own;
  const named = others
    .slice(0, namedNodesMax)
    .map(({ node, claim }) => `${node} has count ${claim.count} and copies ${claim.copies}`);
  if (others.length > named.length) named.push(`${others.length - named.length} more differ`);
  const message = `The partitions of ${service} have count ${count} and copies ${copies} here, but ${named.join('; ')}. Give the same count everywhere.`;
  const nodes = nodesOf(others);
  return new FolkmootError('ERR_OPTION', message, { option: 'count', value: count, nodes });
}
