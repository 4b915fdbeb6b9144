/** Replication without groups, for data that does not return after a crash, or may be lost. Any copy serves. */

import { majorityOf } from '../agreement/agreement.ts';
import type { Plan } from '../agreement/group-health.ts';
import type { Claim, DiskClaim } from '../claims/claim.ts';
import { dataOf, nodesOf } from '../claims/peers.ts';
import type { Peer } from '../claims/peers.ts';
import type { Assignee } from '../placement/assignment.ts';
import { NoteWriter } from './note-writer.ts';
import { isHolding } from './policy.ts';
import type { LocalPartition, Self } from './own-context.ts';
import type { CopyJob, Replication, ReplicationOptions } from './replication.ts';

export class AnyCopy implements Replication {
  readonly writer: NoteWriter;
  readonly isNewcomer = false;
  readonly cannotJoin = false;
  readonly waitingForNote = [];
  readonly holdersMin = 1;
  readonly #options: ReplicationOptions;
  /**
   * A cluster is new from when enough instances without data have met, until each partition has had a holder. The
   * instances publish this, so that one that joins meanwhile does not take their first partitions for old data.
   */
  #age: Claim['age'];
  /** The partitions that have had a holder while the cluster was not old. */
  readonly #started = new Set<number>();
  #key = '';

  constructor(options: ReplicationOptions) {
    const { count, startEmpty, stored } = options;
    this.#options = options;
    this.#age = startEmpty === 'never' || stored?.length ? 'old' : 'unknown';
    // These copies can miss writes or be made anew. So a disk that has had groups forgets them, and its id with them.
    const note = { count, isUsed: true, rows: new Map(), nodes: new Map() };
    this.writer = new NoteWriter({ ...options, noteNow: () => note, saved() {} });
    if (stored !== undefined) this.writer.change();
  }

  get claim(): DiskClaim {
    return { age: this.#age, partial: new Set(), witnessed: new Set(), era: 0 };
  }

  update({ key }: Self): void {
    this.#key = key;
    if (this.#age === 'old') return;
    const { view, count, copies, startEmpty } = this.#options;
    const peers = [...view.holders.peers.values()];
    const ages = new Set(peers.map(({ claim }) => ageOf(claim)));
    for (const partition of peers.flatMap(({ claim }) => dataOf(claim)))
      this.#started.add(partition);
    const mayCreate = ages.has('new') || startEmpty === 'always' || nodesOf(peers).length >= copies;
    if (ages.has('old') || this.#started.size === count) this.#age = 'old';
    else if (mayCreate && view.holders.peers.has(key)) this.#age = 'new';
  }

  planOf(local: LocalPartition): Plan | undefined {
    const others = this.#otherHolders(local.partition);
    const usable = others.filter(({ isUsable }) => isUsable);
    // A critical holder is a poor source, but a better one than none.
    const sources = usable.length > 0 || local.isGivenUp ? usable : others;
    const origin = sources.length > 0 ? 'holders' : this.#originWithoutSource(local);
    return origin && { origin, sources };
  }

  isCountedOn({ partition, copy }: LocalPartition): boolean {
    return copy !== undefined && this.#otherHolders(partition).length === 0;
  }

  quorumOf(partition: number): number {
    return majorityOf(this.#options.view.holders.holdersOf(partition));
  }

  copy(_: number, { acquire }: CopyJob): Promise<boolean> {
    return acquire().then(() => true);
  }

  /** Starts a partition that lacks holders on this instance, from which its owners then fetch it. */
  giveUp(local: LocalPartition): boolean {
    const isServed = this.#otherHolders(local.partition).some(({ isUsable }) => isUsable);
    const isOpening = this.planOf(local)?.origin === 'stored' && local.copy !== 'bad';
    return !isServed && !isHolding(local) && !isOpening && this.#options.startHere(local.partition);
  }

  // No group has to be asked, told or waited for.
  readonly waitOf = () => 'data' as const;
  readonly mayStay = () => true;
  readonly isNeeded = () => false;
  readonly canMove = () => true;
  readonly isBlocked = () => false;
  readonly keepsMajority = () => true;
  readonly receiversForVote = () => undefined;
  readonly versionOf = () => undefined;
  readonly awaitedFor = () => new Map<string, Set<number>>();
  readonly pageOf = () => [];
  reconsider(): void {}
  stop(): void {}
  lose(): void {}
  withdraw(): void {}
  syncStarted(): void {}
  synced(): void {}
  assertMayGiveUp(): void {}

  #originWithoutSource({ partition, copy, isGivenUp }: LocalPartition): Plan['origin'] | undefined {
    if (copy === 'stored' || copy === 'sound') return 'stored';
    const { view, startEmpty } = this.#options;
    // An empty holder would hide the copy that is left, until that has been sent.
    const storing = [...view.holders.peers.values()].filter(
      ({ key, claim }) =>
        key !== this.#key && claim.stored.has(partition) && !claim.declined.has(partition),
    );
    if (isGivenUp && copy === undefined && storing.some(({ isUsable }) => isUsable))
      return undefined;
    if (isGivenUp) return 'lost';
    // Starting empty would hide the data of a holder that is about to return.
    if (storing.length > 0 || this.#isAwayWith(partition)) return undefined;
    // A fault of all disks at once may pass, and only `acquire` can find that out.
    if (copy === 'bad') return 'stored';
    if (this.#age === 'new' && !this.#started.has(partition)) return 'new';
    return startEmpty === 'always' ? 'lost' : undefined;
  }

  /** Whether another instance is away with a copy, and may still return. */
  #isAwayWith(partition: number): boolean {
    const isAway = ({ awaySince, peer }: Assignee): boolean =>
      awaySince !== undefined && peer.key !== this.#key;
    const away = this.#options.view.assignment.assignees.values().filter(isAway);
    return away.some(({ peer }) => dataOf(peer.claim).includes(partition));
  }

  #otherHolders(partition: number): readonly Peer[] {
    return this.#options.view.holders.peersOf(partition).filter(({ key }) => key !== this.#key);
  }
}

function ageOf(claim: Claim): Claim['age'] {
  return claim.age === 'unknown' && dataOf(claim).length > 0 ? 'old' : claim.age;
}
