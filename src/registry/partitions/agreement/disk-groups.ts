/** Runs the rules of `agreement.ts` for each partition of this disk: hears the claims of the others, and says what to publish. */

import { FolkmootError } from '../../../model/error.ts';
import * as rules from './agreement.ts';
import { compareBallots, compareEpochs, diskOf, epochs, hasDisk } from './agreement.ts';
import type { Group, Member, Row } from './agreement.ts';
import { GroupHealth } from './group-health.ts';
import type { Disks } from './group-health.ts';
import type { NoteWriter } from '../local/note-writer.ts';
import type { OwnContext } from '../local/own-context.ts';
import { hasCopyOf } from '../claims/peers.ts';
import type { Peer } from '../claims/peers.ts';
import { ballotFor, boundGroupOf, groupOf, nextGroupOf } from './proposals.ts';
import { needsNews, RowExchange } from './row-exchange.ts';
import { RowStore } from './row-store.ts';

export interface DiskGroupsOptions extends OwnContext {
  readonly writer: NoteWriter;
  /** Whether this instance has or wants a copy. */
  isLocal(partition: number): boolean;
  /** A vote needs a `sync` that begins from now on. */
  syncAgain(partition: number): void;
}

/** A finished `acquire` that waits until its copy counts. `false` says that it must run again. */
interface PendingCopy extends PromiseWithResolvers<boolean> {
  readonly before: Row;
}

/** A replaced holder goes on for this time, in which the others learn of the new group. A ballot gets as long to succeed. */
const timeoutMs = 1_000;

export class DiskGroups {
  readonly store: RowStore;
  readonly exchange: RowExchange;
  readonly #options: DiskGroupsOptions;
  /** The partitions for which something has changed since the latest review. */
  readonly #due = new Set<number>();
  readonly #pending = new Map<number, PendingCopy>();
  /** For each running `sync` that can end in a vote: the row at its start, and whom it reaches. */
  readonly #syncs = new Map<number, { readonly row: Row; readonly sent: Group }>();
  readonly #timeouts = new Map<number, { readonly row: Row; isOver: boolean }>();
  /** What the latest step has found for each whole copy. A review asks that of all copies, and most have not changed. */
  readonly #healthCache = new Map<number, Pick<GroupHealth, 'isAlive' | 'isBlocked'>>();
  /** What the latest review has seen of the servers. A change concerns all partitions. */
  #seen: readonly unknown[] = [];
  #self: Member = '@';
  #disks: Disks = new Map();

  constructor(options: DiskGroupsOptions, saved: ReadonlyMap<number, Row>) {
    this.#options = options;
    this.store = new RowStore(saved);
    this.exchange = new RowExchange(this.store, options);
  }

  /** Takes the first rows of a new cluster. Their members have signed them, so nobody needs to ask for them. */
  found(rows: ReadonlyMap<number, Row>): void {
    for (const [partition, row] of rows) {
      this.#set(partition, row);
      for (const member of row.group)
        this.exchange.receivedRowsOf(partition).set(diskOf(member), row);
    }
  }

  /** Begins a later era, as if another disk had published it. */
  announce(partition: number, row: Row): void {
    const received = new Map([['', row]]);
    this.#set(partition, rules.learn(this.#self, this.store.rowOf(partition), received));
  }

  /** Makes the next review look at these partitions. */
  reconsider(partitions: Iterable<number>): void {
    for (const partition of partitions) this.#due.add(partition);
  }

  /** Begins a review. */
  update(self: Member, disks: Disks): void {
    const { view, writer, count } = this.#options;
    [this.#self, this.#disks] = [self, disks];
    const servers = Array.from(disks.values(), ({ member, process, instance, claim }) => {
      const { mode, status, nodeStatus, isStale } = instance;
      const { restartMs, failure, failing } = claim;
      return [member, process, mode, status, nodeStatus, isStale, restartMs, failure, failing.size];
    });
    const seen = [self, view.assignment.owners, view.isFrozen, writer.failure, servers.join()];
    if (seen.some((one, at) => one !== this.#seen[at]))
      for (let one = 0; one < count; one += 1) if (this.#isInvolved(one)) this.#due.add(one);
    this.#seen = seen;
    this.reconsider(this.exchange.hear(self, disks, (one) => this.#isInvolved(one)));
    for (const partition of this.#due) {
      this.#step(partition);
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
    return row.copy === 'whole' || rules.mayStart(this.#self, row);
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
  async copy(partition: number, acquire: () => unknown, signal: AbortSignal): Promise<boolean> {
    const before = this.store.rowOf(partition);
    if (this.store.mayReturn(partition)) await this.#options.writer.flush();
    if (!signal.aborted) await acquire();
    if (signal.aborted) return false;
    const pending = { before, ...Promise.withResolvers<boolean>() };
    signal.addEventListener('abort', () => pending.resolve(false));
    this.#pending.set(partition, pending);
    this.#wake(partition);
    return pending.promise.finally(() => this.#pending.delete(partition));
  }

  /** This includes a copy whose `acquire` has finished, and which does not count yet. */
  lose(partition: number): void {
    this.#pending.get(partition)?.resolve(false);
    this.#set(partition, rules.lose(this.store.rowOf(partition)));
  }

  syncStarted(partition: number, receivers: readonly Peer[]): void {
    const row = this.store.rowOf(partition);
    const sent = row.isFenced ? this.#reachedAmong(receivers, this.healthOf(partition)) : undefined;
    if (sent === undefined) this.#syncs.delete(partition);
    else this.#syncs.set(partition, { row, sent });
  }

  synced(partition: number): void {
    const [row, sync] = [this.store.rowOf(partition), this.#syncs.get(partition)];
    this.#syncs.delete(partition);
    if (sync?.row === row) this.#set(partition, rules.vote(row, sync.sent));
    else if (row.isFenced) this.#options.syncAgain(partition);
  }

  #step(partition: number): void {
    const [self, received] = [this.#self, this.exchange.receivedRowsOf(partition)];
    const now = (): Row => this.store.rowOf(partition);
    received.set(diskOf(self), this.store.publishedOf(partition));
    const learnt = rules.learn(self, now(), received);
    if (learnt !== now()) {
      const isReplaced = now().voted?.sent !== undefined && learnt.copy === 'none';
      if (isReplaced && !this.#hasTimedOut(partition)) return;
      this.#set(partition, learnt);
      received.set(diskOf(self), this.store.publishedOf(partition));
    }
    if (!this.#isInvolved(partition)) return this.exchange.forget(partition);
    for (const other of received.values()) {
      if (other.promised === undefined || compareEpochs(other, now()) !== 0) continue;
      const isNamed = hasDisk(other.group, self) || hasDisk(other.promised.next, self);
      if (isNamed || now().promised) this.#set(partition, rules.promise(now(), other.promised));
    }
    const pending = this.#pending.get(partition);
    if (pending !== undefined) this.#admit(partition, pending);
    if (now().epoch === epochs.vacant) this.#offerCopies(partition);
    if (!hasDisk(now().group, self)) return;
    const ballot = ballotFor(self, this.healthOf(partition));
    if (ballot && (ballot.round === 1 || this.#hasTimedOut(partition)))
      this.#set(partition, rules.promise(now(), ballot));
    if (now().promised) this.#vote(partition);
  }

  #admit(partition: number, { before, resolve, reject }: PendingCopy): void {
    const [self, health] = [this.#self, this.healthOf(partition)];
    const { row, received } = health;
    const { failure } = this.#options.writer;
    if (this.store.publishedOf(partition).copy === 'whole') return resolve(true);
    if (failure !== undefined)
      return reject(new FolkmootError('ERR_STATE', failure, { state: 'unsaved' }));
    if (row.copy === 'whole') return;
    if (compareEpochs(row, before) !== 0 || row.copy !== before.copy) return resolve(false);
    // A lost copy is acquired only if it has to be restored in place.
    if (row.copy === 'lost' || rules.mayStart(self, row) || rules.mayJoin(self, row, received))
      return this.#set(partition, { ...row, copy: 'whole' });
    const joiner = health.peerOf(self);
    const isBusy = [row, ...health.answers].some(({ promised }) => promised);
    const next = joiner === undefined || isBusy ? [] : nextGroupOf(health, joiner);
    if (next.includes(self)) this.#set(partition, rules.promise(row, { round: 1, next }));
  }

  #offerCopies(partition: number): void {
    const having = [...this.#disks.values()].filter((peer) => hasCopyOf(peer, partition));
    const [row, next] = [this.store.rowOf(partition), groupOf(partition, having)];
    if (row.promised === undefined && next.includes(this.#self))
      this.#set(partition, rules.promise(row, { round: 1, next }));
  }

  #vote(partition: number): void {
    const health = this.healthOf(partition);
    const { row, received } = health;
    const fenced = rules.fence(row, received);
    if (!fenced.isFenced) return;
    if (row.copy !== 'whole' || !hasDisk(health.replicas, this.#self)) {
      // A vote binds later ballots, so one that sends no data comes last.
      const isSeconded = health.answers.some(
        ({ voted }) => compareBallots(voted, row.promised) === 0,
      );
      if (isSeconded || health.replicas.length === 0) this.#set(partition, rules.vote(fenced, []));
      return;
    }
    const usable = health.holders.filter(({ isUsable }) => isUsable);
    const sent = this.#reachedAmong(usable, health);
    if (sent === undefined) {
      if (row.isFenced) this.store.set(partition, { ...row, isFenced: false });
    } else if (sent.every((member) => hasDisk([member], this.#self))) {
      this.#set(partition, rules.vote(fenced, sent));
    } else if (fenced !== row) {
      this.store.set(partition, fenced);
      this.#options.syncAgain(partition);
    }
  }

  /** Whom a `sync` to these holders lets a vote name. `undefined` if it would leave out a member that is worth waiting for. */
  #reachedAmong(holders: readonly Peer[], health: GroupHealth): Group | undefined {
    const { row, received } = health;
    const reached = [this.#self, ...holders.map(({ member }) => member)];
    const sent = rules.receiversOf(row, received).filter((member) => hasDisk(reached, member));
    const next = row.promised?.next ?? [];
    const maySkip = (member: Member): boolean =>
      !health.isExpected(member) && boundGroupOf(health)?.join() === next.join();
    const isEnough = rules.replicasOf(next).every((one) => sent.includes(one) || maySkip(one));
    return isEnough ? sent : undefined;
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

  #set(partition: number, row: Row): void {
    if (row === this.store.rowOf(partition)) return;
    this.store.set(partition, row);
    this.#due.add(partition);
    this.#options.writer.change();
  }
}
