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
  /** `asked` has the `shortHashOf` each node. */
  quorumOf(partition: number, asked: readonly string[]): number;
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

/** Running servers have the other design. Those that start together, or on two sides of a network partition, cannot refuse each other. */
export interface Mix {
  readonly error: FolkmootError;
  /** Whether they are more than those of this design. So a stray one does not keep the rest from restarting. */
  readonly isOutvoted: boolean;
}

export function mixIn(service: string, view: PartitionView, keepsGroups: boolean): Mix | undefined {
  const running = [...view.holders.peers.values()].filter(
    (peer) => isAlive(peer) && !peer.claim.hasEarlierRules,
  );
  const others = running.filter(({ claim }) => (claim.disk !== undefined) !== keepsGroups);
  if (others.length === 0) return undefined;
  const nodes = nodesOf(others).sort();
  const how = keepsGroups
    ? "in memory or with startEmpty: 'always'"
    : "on disks without startEmpty: 'always'";
  const message = `${service} keeps its partitions ${how} on ${nodes.join(', ')}, and this server does not. A rolling deploy cannot change that: ${mixRemedy}.`;
  const error = new FolkmootError('ERR_STATE', message, { state: 'mixed', nodes });
  const same = running.length - others.length;
  return { error, isOutvoted: others.length > same };
}
