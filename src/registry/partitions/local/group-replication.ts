/** Replication on disks: a copy serves only as its group allows. Keeps the disk in a cluster, and the note up to date. */

import { FolkmootError } from '../../../model/error.ts';
import { diskOf, hasDisk, majorityOf, quorumOf } from '../agreement/agreement.ts';
import type { Member } from '../agreement/agreement.ts';
import { DiskGroups } from '../agreement/disk-groups.ts';
import { clusterToJoin, bootstrapOf, givenUpRowOf, isWaiting } from '../agreement/bootstrap.ts';
import type { Bootstrap } from '../agreement/bootstrap.ts';
import type { Plan, Wait } from '../agreement/group-health.ts';
import { wholeIn } from '../agreement/row-store.ts';
import type { GroupVersion } from '../calls/tickets.ts';
import type { Claim, DiskClaim } from '../claims/claim.ts';
import { cannotJoin, cannotSave, dataOf, shortHashOf } from '../claims/peers.ts';
import type { Peer } from '../claims/peers.ts';
import type { Note } from './disk-note.ts';
import { NoteUpgrade } from './note-upgrade.ts';
import { NoteWriter } from './note-writer.ts';
import type { LocalPartition, Self } from './own-context.ts';
import type { Replication, ReplicationOptions } from './replication.ts';
import { bootstrapText } from './waiting.ts';

export class GroupReplication implements Replication {
  readonly writer: NoteWriter;
  /** One of two copies is no quorum, even with a witness. */
  readonly holdersMin = 2;
  isNewcomer: boolean;
  readonly #options: ReplicationOptions;
  readonly #upgrade: NoteUpgrade;
  /** By disk, the node on which it was last seen. */
  readonly #nodes: Map<string, string>;
  #disk: string;
  #cluster: string | undefined;
  /** Has no rows until the disk has a cluster. */
  #groups: DiskGroups;
  /** This disk and its node, as of the latest review. */
  #member: Member = '@';
  #isUsed: boolean;
  #signed: Bootstrap | undefined;

  constructor(options: ReplicationOptions) {
    const { service, startEmpty, note, stored = [], log } = options;
    this.#options = options;
    this.isNewcomer = stored.length === 0 && !note?.isUsed;
    this.#isUsed = startEmpty === 'never' || !this.isNewcomer;
    this.#upgrade = new NoteUpgrade(note?.former, stored);
    this.#nodes = new Map(note?.nodes);
    this.#disk = note?.disk ?? options.randomId();
    this.#cluster = note?.cluster;
    this.writer = new NoteWriter({
      ...options,
      noteNow: () => this.#noteNow(),
      saved: (saved) => this.#noteSaved(saved),
    });
    this.writer.change();
    this.#groups = new DiskGroups({ ...options, writer: this.writer }, note?.rows);
    const noted = new Set(note?.cluster === undefined ? this.#upgrade.whole : wholeIn(note.rows));
    const partitions = [...noted.difference(new Set(stored))];
    for (const partition of partitions) this.#groups.lose(partition);
    if (partitions.length === 0) return;
    log.warn(
      { service, partitions },
      'stored lacks partitions of the note, so their copies count as lost: let it list empty partitions too',
    );
  }

  /** The ids of a cluster and a bootstrap bind this disk, so they are published only when the note has its own id. */
  get claim(): DiskClaim {
    const disk = this.#disk;
    const rows = this.#groups.store.all;
    const witness = `${disk}@`;
    const witnessed = new Set(rows.keys().filter((at) => rows.get(at)?.group.includes(witness)));
    const isSaved = this.writer.saved?.disk === disk;
    const cluster = isSaved && this.#isMember ? this.#cluster : undefined;
    return {
      age: cluster !== undefined || this.#isUsed ? 'old' : 'unknown',
      disk,
      cluster,
      signed: isSaved && cluster === undefined ? this.#signed?.id : undefined,
      witnessed,
      era: rows.values().reduce((highest, { era }) => Math.max(highest, era), 0),
      ...this.#upgrade.claimFor(cluster, rows),
    };
  }

  get cannotJoin(): boolean {
    return !this.#isMember && this.writer.failure !== undefined;
  }

  /** If no cluster exists, all partitions may be waiting for this disk. */
  get waitingForNote(): readonly number[] {
    if (this.writer.failure === undefined) return [];
    if (this.#isMember) return this.#groups.store.unsaved;
    const all = [...Array(this.#options.count).keys()];
    return this.#cluster === undefined ? all : all.filter((at) => this.#options.isLocal(at));
  }

  /** Until the note has the cluster, a crash would bring back what the disk was before. */
  get #isMember(): boolean {
    return this.#cluster !== undefined && this.writer.saved?.cluster === this.#cluster;
  }

  update({ key, node }: Self): void {
    const { view, count } = this.#options;
    const peers = [...view.holders.peers.values()];
    for (const peer of peers) this.#nodes.set(diskOf(peer.member), peer.node);
    // Until the claim shows the saved cluster, it says nothing about how much that serves.
    const isShown = view.holders.peers.get(key)?.claim.cluster === this.#cluster;
    const other = isShown ? clusterToJoin(this.#cluster, peers, count) : undefined;
    // A holder first sends its records to the other cluster. Until then, its quorums keep reads from missing them.
    if (other && (this.#cluster === undefined || this.#options.hasSynced())) this.#join(other);
    if (this.#cluster === undefined && view.holders.peers.has(key)) this.#bootstrap(peers);
    this.#member = `${this.#disk}@${shortHashOf(node)}`;
    if (!this.#isMember) return;
    const own = peers.filter(({ claim }) => claim.cluster === this.#cluster);
    this.#groups.update(this.#member, new Map(own.map((peer) => [diskOf(peer.member), peer])));
  }

  planOf({ partition, copy }: LocalPartition): Plan | undefined {
    return this.#groups.healthOf(partition).planFor(this.#member, copy !== undefined);
  }

  waitOf(partition: number): Wait {
    return this.#groups.healthOf(partition).waitFor(this.#member);
  }

  isCountedOn({ partition }: LocalPartition): boolean {
    return this.#groups.isReplica(partition);
  }

  canMove(partition: number): boolean {
    return this.#groups.healthOf(partition).isAlive;
  }

  keepsMajority(partition: number, stays: (peer: Peer) => boolean): boolean {
    if (!this.#groups.isReplica(partition)) return true;
    const health = this.#groups.healthOf(partition);
    const others = health.row.group.filter((member) => diskOf(member) !== this.#disk);
    return health.listed(others).filter(stays).length >= majorityOf(health.row.group);
  }

  receiversForVote(partition: number, usable: readonly Peer[]): readonly Peer[] | undefined {
    const { isFenced, promised } = this.#groups.store.rowOf(partition);
    if (!isFenced || promised === undefined) return undefined;
    return usable.filter(({ member }) => hasDisk(promised.next, member));
  }

  quorumOf(partition: number, asked: readonly string[]): number {
    return quorumOf(this.#member, this.#groups.store.rowOf(partition), asked);
  }

  versionOf(partition: number): GroupVersion | undefined {
    const { era, epoch } = this.#groups.store.rowOf(partition);
    return this.#cluster === undefined ? undefined : { cluster: this.#cluster, era, epoch };
  }

  awaitedFor(partitions: readonly number[]): Claim['awaited'] {
    if (this.#cluster === undefined)
      return this.#upgrade.awaitedFor(this.#options.view, partitions);
    const byNode = new Map<string, Set<number>>();
    for (const partition of partitions) {
      const health = this.#groups.healthOf(partition);
      const { group, voted } = health.row;
      for (const member of group.concat(voted?.next ?? [])) {
        const node = health.peerOf(member) ? undefined : this.#nodes.get(diskOf(member));
        if (node !== undefined) byNode.getOrInsertComputed(node, () => new Set()).add(partition);
      }
    }
    return byNode;
  }

  // The groups of the disk's present cluster do the rest.
  readonly reconsider: Replication['reconsider'] = (all) => this.#groups.reconsider(all);
  readonly stop: Replication['stop'] = () => this.#groups.exchange.pages.stop();
  readonly mayStay: Replication['mayStay'] = (partition) => this.#groups.mayStay(partition);
  readonly isNeeded: Replication['isNeeded'] = (partition) => this.#groups.isNeeded(partition);
  readonly isBlocked: Replication['isBlocked'] = (partition) => this.#groups.isBlocked(partition);
  readonly pageOf: Replication['pageOf'] = (bytesMax) => this.#groups.exchange.pageOf(bytesMax);
  readonly copy: Replication['copy'] = (...call) => this.#groups.copy(...call);
  readonly lose: Replication['lose'] = (partition) => this.#groups.lose(partition);
  readonly withdraw: Replication['withdraw'] = (partition) => this.#groups.withdraw(partition);
  readonly syncStarted: Replication['syncStarted'] = (...call) => this.#groups.syncStarted(...call);
  readonly synced: Replication['synced'] = (partition) => this.#groups.synced(partition);

  /**
   * A disk without a cluster founds one when it gives up. The others learn of that cluster only after the note is saved,
   * and the partitions that were not given up would have no groups in it.
   */
  assertMayGiveUp(isForAll: boolean): void {
    const { service, view } = this.#options;
    const refusal = (text: string): Error =>
      new FolkmootError('ERR_STATE', text, { state: 'founding' });
    if (this.cannotJoin)
      throw refusal(
        `This disk cannot save its note (${this.writer.failure}). Give up on another server.`,
      );
    if (isForAll || this.#cluster !== undefined) return;
    const reason = bootstrapText([...view.holders.peers.values()], view.assignment.copies);
    if (reason)
      throw refusal(`All partitions of ${service} wait together: ${reason}, or give them all up.`);
  }

  /** Begins a new era. */
  giveUp({ partition }: LocalPartition): boolean {
    const { view } = this.#options;
    const listed = [...view.holders.peers.values()];
    const isOwn = ({ claim }: Peer): boolean =>
      claim.disk !== undefined && (claim.cluster ?? this.#cluster) === this.#cluster;
    const peers = listed.filter((peer) => isOwn(peer) && peer.isUsable && !cannotJoin(peer));
    // The holders of another cluster do not count, but those without groups serve the same data.
    const serving = view.holders
      .peersOf(partition)
      .filter((peer) => peers.includes(peer) || (peer.isUsable && !peer.claim.disk));
    if (!isWaiting(partition, serving, peers)) return false;
    const own = this.#groups.store.rowOf(partition).era;
    const latest = Math.max(own, ...listed.filter(isOwn).map(({ claim }) => claim.era));
    const voters = peers.filter((peer) => !cannotSave(peer));
    const row = givenUpRowOf(partition, view, voters, latest);
    if (row === undefined) return false;
    // Servers that give up at the same moment must found one cluster, or each would wait for the disks of the other.
    const members = peers.map(({ member }) => member).sort();
    if (this.#cluster === undefined) this.#enter(shortHashOf(members.join()));
    this.#groups.announce(partition, row);
    return true;
  }

  #bootstrap(peers: readonly Peer[]): void {
    const { view, count } = this.#options;
    if (!this.#isUsed && peers.some(({ claim }) => dataOf(claim).length > 0)) {
      this.#isUsed = true;
      this.writer.change();
    }
    this.#signed = bootstrapOf(view, { count, isUsed: this.#isUsed, upgrade: this.#upgrade });
    const { id, signers } = this.#signed ?? {};
    if (id !== undefined && signers?.every(({ claim }) => claim.signed === id)) this.#join(id);
  }

  #join(cluster: string): void {
    const { service, log } = this.#options;
    if (this.#cluster !== undefined) {
      log.error(
        { service },
        'this disk has belonged to another cluster: it sends its records to the holders of this one',
      );
      // A disk that forgets its rows must never vote again under the same id.
      this.#disk = this.#options.randomId();
      this.#signed = undefined;
    }
    this.#enter(cluster);
    if (cluster !== this.#signed?.id) return;
    this.#groups.bootstrap(this.#signed.rows);
    this.isNewcomer = false;
  }

  #enter(cluster: string): void {
    this.stop();
    this.#cluster = cluster;
    this.#groups = new DiskGroups({ ...this.#options, writer: this.writer });
    this.writer.change();
  }

  #noteNow(): Note {
    const cluster = this.#cluster;
    return {
      count: this.#options.count,
      isUsed: this.#isUsed || cluster !== undefined,
      disk: this.#disk,
      cluster,
      former: this.#upgrade.formerFor(cluster),
      rows: this.#groups.store.snapshot(),
      nodes: this.#nodes,
    };
  }

  #noteSaved(note: Note): void {
    // The disk may have given way to another cluster during the save.
    if (note.disk === this.#disk) this.#groups.reconsider(this.#groups.store.saved(note.rows));
  }
}
