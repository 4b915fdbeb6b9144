/** Decides when each partition of this disk gives which input to `step`: hears the claims of the others, and says what to publish. */

import { FolkmootError } from '../../../model/error.ts';
import {
  compareBallots,
  compareEpochs,
  diskOf,
  epochs,
  hasDisk,
  isSafe,
  learn,
  mayStart,
  receiversOf,
  replicasOf,
} from './agreement.ts';
import type { Ballot, Group, Member, ReceivedRows, Row } from './agreement.ts';
import { GroupHealth } from './group-health.ts';
import type { Disks } from './group-health.ts';
import type { NoteWriter } from '../local/note-writer.ts';
import type { CopyJob, ReplicationOptions } from '../local/replication.ts';
import { hasCopyOf } from '../claims/peers.ts';
import type { Peer } from '../claims/peers.ts';
import { ballotFor, boundGroupOf, groupOf, nextGroupOf } from './proposals.ts';
import { needsNews, RowExchange } from './row-exchange.ts';
import { RowStore } from './row-store.ts';
import type { Input } from './step.ts';

export interface DiskGroupsOptions extends ReplicationOptions {
  readonly writer: NoteWriter;
}

/** A replaced holder goes on for this time, in which the others learn of the new group. A ballot gets as long to succeed. */
const timeoutMs = 1_000;

export class DiskGroups {
  readonly store: RowStore;
  readonly exchange: RowExchange;
  readonly #options: DiskGroupsOptions;
  /** The partitions for which something has changed since the latest review. */
  readonly #due = new Set<number>();
  /** The finished calls of `acquire` that wait until their copies count. `false` says that one must run again. */
  readonly #pending = new Map<number, PromiseWithResolvers<boolean>>();
  readonly #timeouts = new Map<number, { readonly row: Row; isOver: boolean }>();
  /** What the latest step has found for each whole copy. A review asks that of all copies, and most have not changed. */
  readonly #healthCache = new Map<number, Pick<GroupHealth, 'isAlive' | 'isBlocked'>>();
  /** What the latest review has seen of the servers. A change concerns all partitions. */
  #seen: readonly unknown[] = [];
  #self: Member = '@';
  #disks: Disks = new Map();

  constructor(options: DiskGroupsOptions, saved?: ReadonlyMap<number, Row>) {
    this.#options = options;
    this.store = new RowStore(saved);
    this.exchange = new RowExchange(this.store, options);
  }

  /** Takes the first rows of a new cluster. Their members have signed them, so nobody needs to ask for them. */
  bootstrap(rows: ReadonlyMap<number, Row>): void {
    for (const [partition, row] of rows) {
      this.announce(partition, row);
      for (const member of row.group)
        this.exchange.receivedRowsOf(partition).set(diskOf(member), row);
    }
  }

  /** Takes a first row, as if another disk had published it. */
  announce(partition: number, row: Row): void {
    this.#apply(partition, { type: 'learn' }, new Map([['', row]]));
  }

  /** Makes the next review look at these partitions. */
  reconsider(partitions: Iterable<number>): void {
    for (const partition of partitions) this.#due.add(partition);
  }

  /** Begins a review. */
  update(self: Member, disks: Disks): void {
    const { view, writer, count } = this.#options;
    this.#self = self;
    this.#disks = disks;
    const servers = Array.from(disks.values(), ({ member, process, instance, claim }) => {
      const { mode, status, nodeStatus, isStale } = instance;
      const { restartMs, failure, failing } = claim;
      return [member, process, mode, status, nodeStatus, isStale, restartMs, failure, failing.size];
    });
    const seen = [self, view.assignment.owners, view.isFrozen, writer.failure, servers.join()];
    if (seen.some((value, at) => value !== this.#seen[at]))
      this.reconsider(
        Array(count)
          .keys()
          .filter((partition) => this.#isInvolved(partition)),
      );
    this.#seen = seen;
    this.reconsider(this.exchange.hear(self, disks, (partition) => this.#isInvolved(partition)));
    for (const partition of this.#due) {
      this.#advance(partition);
      this.#due.delete(partition);
      const health = this.#isInvolved(partition) ? this.healthOf(partition) : undefined;
      this.exchange.ask(partition, health !== undefined && needsNews(health));
      if (health?.row.copy !== 'whole') this.#healthCache.delete(partition);
      else
        this.#healthCache.set(partition, { isAlive: health.isAlive, isBlocked: health.isBlocked });
    }
  }

  healthOf(partition: number): GroupHealth {
    const [row, received] = [this.store.rowOf(partition), this.exchange.receivedRowsOf(partition)];
    return new GroupHealth(this.#options.view, this.#disks, partition, row, received);
  }

  /** Whether the group counts on this disk's copy. */
  isReplica(partition: number): boolean {
    const row = this.store.rowOf(partition);
    return row.copy === 'whole' || mayStart(this.#self, row);
  }

  /** Whether a file must stay, and its server with it. A group that has not heard of its epoch still needs the one before. */
  isNeeded(partition: number): boolean {
    if (this.isReplica(partition) || !this.healthOf(partition).isConfirmed) return true;
    return this.store.mayReturn(partition) && this.#options.writer.isBusy;
  }

  /** Whether a holder may go on. For those who use quorums, only its row matters. */
  mayStay(partition: number): boolean {
    if (this.store.rowOf(partition).copy !== 'whole') return false;
    const { copies } = this.#options.view.assignment;
    return copies === 1 || this.#healthCache.get(partition)?.isAlive === true;
  }

  isBlocked(partition: number): boolean {
    return this.#healthCache.get(partition)?.isBlocked === true;
  }

  /** A holder has ceased to serve. If it is still a replica, it must hear from its group before it resumes. */
  withdraw(partition: number): void {
    if (this.store.rowOf(partition).copy === 'whole') this.exchange.forget(partition);
    this.#wake(partition);
  }

  /** Runs `acquire`. Resolves to `true` when the copy counts, and to `false` if `acquire` must run again. */
  async copy(partition: number, { acquire, makeRoom, signal }: CopyJob): Promise<boolean> {
    this.#apply(partition, { type: 'acquire-started' });
    if (this.store.mayReturn(partition)) await this.#options.writer.flush();
    if (!signal.aborted) await acquire();
    if (signal.aborted) return false;
    // So one save and one claim cover many copies.
    makeRoom();
    const pending = Promise.withResolvers<boolean>();
    signal.addEventListener('abort', () => pending.resolve(false));
    this.#pending.set(partition, pending);
    this.#wake(partition);
    return pending.promise.finally(() => this.#pending.delete(partition));
  }

  lose(partition: number): void {
    this.#pending.get(partition)?.resolve(false);
    this.#apply(partition, { type: 'lose' });
  }

  syncStarted(partition: number, receivers: readonly Peer[]): void {
    this.#apply(partition, { type: 'sync-started', to: receivers.map(({ member }) => member) });
  }

  synced(partition: number): void {
    const { row, sending } = this.store.stateOf(partition);
    if (sending && isEnough(sending, this.healthOf(partition)))
      this.#apply(partition, { type: 'synced' });
    else if (row.isFenced) this.#options.syncAgain(partition);
  }

  #advance(partition: number): void {
    const self = this.#self;
    const received = this.exchange.receivedRowsOf(partition);
    const now = (): Row => this.store.rowOf(partition);
    const hearSelf = (): unknown => received.set(diskOf(self), this.store.publishedOf(partition));
    hearSelf();
    const isReplaced =
      now().voted?.sent !== undefined && learn(self, now(), received).copy === 'none';
    if (isReplaced && !this.#hasTimedOut(partition)) return;
    if (this.#apply(partition, { type: 'learn' })) hearSelf();
    if (!this.#isInvolved(partition)) return this.exchange.forget(partition);
    for (const other of received.values()) {
      if (other.promised === undefined || compareEpochs(other, now()) !== 0) continue;
      const isNamed = hasDisk(other.group, self) || hasDisk(other.promised.next, self);
      if (isNamed || now().promised) this.#promise(partition, other.promised);
    }
    const pending = this.#pending.get(partition);
    if (pending !== undefined) this.#admit(partition, pending);
    if (now().epoch === epochs.vacant) this.#offerCopies(partition);
    if (!hasDisk(now().group, self)) return;
    const ballot = ballotFor(self, this.healthOf(partition));
    if (ballot && (ballot.round === 1 || this.#hasTimedOut(partition)))
      this.#promise(partition, ballot);
    if (now().promised) this.#vote(partition);
  }

  #admit(partition: number, { resolve, reject }: PromiseWithResolvers<boolean>): void {
    const { row, isAcquiring } = this.store.stateOf(partition);
    const { failure } = this.#options.writer;
    if (this.store.publishedOf(partition).copy === 'whole') return resolve(true);
    if (failure !== undefined)
      return reject(new FolkmootError('ERR_STATE', failure, { state: 'unsaved' }));
    if (row.copy === 'whole' || this.#apply(partition, { type: 'acquired' })) return;
    if (!isAcquiring) return resolve(false);
    const health = this.healthOf(partition);
    const joiner = health.peerOf(this.#self);
    const isBusy = [row, ...health.answers].some(({ promised }) => promised);
    const next = joiner === undefined || isBusy ? [] : nextGroupOf(health, joiner);
    if (next.includes(this.#self)) this.#promise(partition, { round: 1, next });
  }

  #offerCopies(partition: number): void {
    const having = [...this.#disks.values()].filter((peer) => hasCopyOf(peer, partition));
    const next = groupOf(partition, having);
    if (this.store.rowOf(partition).promised === undefined && next.includes(this.#self))
      this.#promise(partition, { round: 1, next });
  }

  #vote(partition: number): void {
    const health = this.healthOf(partition);
    const { row, received, answers, replicas } = health;
    if (!row.isFenced && !isSafe(row, received)) return;
    if (row.copy !== 'whole' || !hasDisk(replicas, this.#self)) {
      // A vote binds later ballots, so one that sends no data comes last.
      const isSeconded = answers.some(({ voted }) => compareBallots(voted, row.promised) === 0);
      if (isSeconded || replicas.length === 0)
        this.#apply(partition, { type: 'vote-without-sync' });
      return;
    }
    const usable = health.holders.filter(({ isUsable }) => isUsable).map(({ member }) => member);
    const receivers = receiversOf(row, received, [this.#self, ...usable]);
    if (!isEnough(receivers, health)) this.#apply(partition, { type: 'unfence' });
    else if (receivers.every((member) => diskOf(member) === diskOf(this.#self)))
      this.#apply(partition, { type: 'vote-without-sync' });
    else if (this.#apply(partition, { type: 'fence' })) this.#options.syncAgain(partition);
  }

  #isInvolved(partition: number): boolean {
    const { era, epoch, group, promised } = this.store.rowOf(partition);
    // Only this disk may know of a new era. If it fell silent, the era would replace a running group at some later time.
    if (promised || (era > 0 && epoch <= epochs.first)) return true;
    return this.#options.isLocal(partition) || hasDisk(group, this.#self);
  }

  /** Whether the row has been as it is for `timeoutMs`, counted from the first call. */
  #hasTimedOut(partition: number): boolean {
    const row = this.store.rowOf(partition);
    const known = this.#timeouts.get(partition);
    if (known?.row === row) return known.isOver;
    const timeout = { row, isOver: false };
    this.#timeouts.set(partition, timeout);
    this.#options.clock.after(timeoutMs, () => {
      timeout.isOver = true;
      this.#wake(partition);
    });
    return false;
  }

  #wake(partition: number): void {
    this.#due.add(partition);
    this.#options.wake();
  }

  #promise(partition: number, ballot: Ballot): void {
    this.#apply(partition, { type: 'promise', ballot });
  }

  /** Returns whether the row has changed. */
  #apply(
    partition: number,
    input: Input,
    received: ReceivedRows = this.exchange.receivedRowsOf(partition),
  ): boolean {
    const hasChanged = this.store.apply(this.#self, partition, received, input);
    // A fence is neither saved nor published.
    if (hasChanged && input.type !== 'fence' && input.type !== 'unfence') {
      this.#due.add(partition);
      this.#options.writer.change();
    }
    return hasChanged;
  }
}

/** Whether a vote that names these receivers leaves out no member that is worth waiting for. */
function isEnough(receivers: Group, health: GroupHealth): boolean {
  const next = health.row.promised?.next ?? [];
  const maySkip = (member: Member): boolean =>
    !health.isExpected(member) && boundGroupOf(health)?.join() === next.join();
  return replicasOf(next).every((member) => receivers.includes(member) || maySkip(member));
}
