/** What the two designs of replication have in common: any copy serves, or a group of disks decides which copies do. */

import { FolkmootError } from '../../../model/error.ts';
import type { Plan, Wait } from '../agreement/group-health.ts';
import type { GroupVersion } from '../calls/tickets.ts';
import type { Claim, DiskClaim } from '../claims/claim.ts';
import type { PartitionView } from '../claims/partition-view.ts';
import { isAlive, nodesOf } from '../claims/peers.ts';
import type { Peer } from '../claims/peers.ts';
import type { NoteWriter } from './note-writer.ts';
import type { LocalPartition, OwnContext, Self } from './own-context.ts';

export interface ReplicationOptions extends OwnContext {
  /** Whether this instance has or wants a copy. */
  isLocal(partition: number): boolean;
  /** A vote needs a `sync` that begins from now on. */
  syncAgain(partition: number): void;
  /** Whether each held partition has been sent to all who hold it now. */
  hasSynced(): boolean;
  /** Lets this instance acquire a partition without a source. Returns `false` if it cannot hold one. */
  startHere(partition: number): boolean;
}

export interface CopyJob {
  readonly signal: AbortSignal;
  acquire(this: void): Promise<void>;
  /** Lets the next job begin while this one goes on. */
  makeRoom(this: void): void;
}

export interface Replication {
  readonly writer: NoteWriter;
  readonly claim: DiskClaim;
  /** Whether this process brings an unused disk to a cluster that it has not founded. */
  readonly isNewcomer: boolean;
  /** Whether the note with which the disk would enter a cluster keeps failing. It then can hold nothing. */
  readonly cannotJoin: boolean;
  /** The partitions that wait because the note cannot be saved. */
  readonly waitingForNote: readonly number[];
  /** So many holders must stay for requests to succeed. */
  readonly holdersMin: number;

  /** Begins a review. */
  update(self: Self): void;
  /** Makes the next review look at these partitions. */
  reconsider(partitions: Iterable<number>): void;
  /** Cancels the timers. */
  stop(): void;

  /** Where `acquire` would get its data; `undefined` if it has to wait. */
  planOf(local: LocalPartition): Plan | undefined;
  /** Why there is no plan. */
  waitOf(partition: number): Wait;
  /** Whether the others count on this copy, wherever the partition is placed. */
  isCountedOn(local: LocalPartition): boolean;
  /** Whether a holder may go on. */
  mayStay(partition: number): boolean;
  /** Whether a file must stay although all owners hold its partition. */
  isNeeded(partition: number): boolean;
  /** Whether enough servers are listed to end that need. */
  canMove(partition: number): boolean;
  /** Whether a held copy must wait for more of the other copies. */
  isBlocked(partition: number): boolean;
  /** Whether the other instances that pass the test could go on without this copy. */
  keepsMajority(partition: number, stays: (peer: Peer) => boolean): boolean;
  /** Those of the `usable` holders that a `sync` must reach for a vote; `undefined` if no vote waits for one. */
  receiversForVote(partition: number, usable: readonly Peer[]): readonly Peer[] | undefined;
  /** `undefined` if any copy serves. */
  quorumOf(partition: number, asked: readonly string[]): number | undefined;
  /** `undefined` if any copy serves. */
  versionOf(partition: number): GroupVersion | undefined;
  /** For each node that is away, those of the partitions that wait for its disk. */
  awaitedFor(partitions: readonly number[]): Claim['awaited'];
  pageOf(bytesMax: number): Claim['rows'];

  /** Runs `acquire`. Resolves to `true` when the copy counts, and to `false` if `acquire` must run again. */
  copy(partition: number, job: CopyJob): Promise<boolean>;
  /** The copy is bad. */
  lose(partition: number): void;
  /** A holder that may not stay has ceased to serve. */
  withdraw(partition: number): void;
  syncStarted(partition: number, receivers: readonly Peer[]): void;
  synced(partition: number): void;
  /** @throws FolkmootError `ERR_STATE` if this instance cannot give up now, or only all partitions together. */
  assertMayGiveUp(isForAll: boolean): void;
  /** The one step that can hide confirmed records: lets a partition that waits go on. Returns whether it did. */
  giveUp(local: LocalPartition): boolean;
}

export const mixRemedy = 'stop all servers, and start them all with the same startEmpty and stored';

/** Refuses an instance that would join servers of the other design. A stray one does not keep the rest from restarting. */
export function refuseMix(service: string, view: PartitionView, keepsGroups: boolean): void {
  const { same, others } = byDesign(view, keepsGroups);
  // The view does not list the new instance yet.
  if (others.length >= same.length + 1) throw mixError(service, others);
}

/** For an instance that the view lists. One without seeds meets the others only after `own`, and so escapes the refusal. */
export function isOutvoted(view: PartitionView, keepsGroups: boolean): boolean {
  const { same, others } = byDesign(view, keepsGroups);
  return others.length > same.length;
}

/** Servers that start at the same moment, or on two sides of a network partition, cannot refuse each other. */
export function mixIn(
  service: string,
  view: PartitionView,
  keepsGroups: boolean,
): FolkmootError | undefined {
  const { others } = byDesign(view, keepsGroups);
  return others.length > 0 ? mixError(service, others) : undefined;
}

function byDesign(view: PartitionView, keepsGroups: boolean): Record<'same' | 'others', Peer[]> {
  const running = view.holders.peers
    .values()
    .filter((peer) => isAlive(peer) && !peer.claim.hasEarlierRules);
  const { same = [], others = [] } = Object.groupBy(running, ({ claim }) =>
    (claim.disk !== undefined) === keepsGroups ? 'same' : 'others',
  );
  return { same, others };
}

function mixError(service: string, others: readonly Peer[]): FolkmootError {
  const nodes = nodesOf(others).sort();
  const how = others.some(({ claim }) => claim.disk)
    ? "on disks without startEmpty: 'always'"
    : "in memory or with startEmpty: 'always'";
  const message = `${service} keeps its partitions ${how} on ${nodes.join(', ')}, and this server does not. A rolling deploy cannot change that: ${mixRemedy}.`;
  return new FolkmootError('ERR_STATE', message, { state: 'mixed', nodes });
}
