/** What this instance knows about its disk and the cluster to which that belongs. Keeps the note up to date with that. */

import { FolkmootError } from '../../../model/error.ts';
import { diskOf, epochs, lose, quorumOf, unknownRow } from '../agreement/agreement.ts';
import type { Member, Row } from '../agreement/agreement.ts';
import type { Claim, DiskClaim } from '../claims/claim.ts';
import { ClusterAge } from './cluster-age.ts';
import { DiskGroups } from '../agreement/disk-groups.ts';
import type { DiskGroupsOptions } from '../agreement/disk-groups.ts';
import type { FormerNote, Note } from './disk-note.ts';
import {
  foundingOf,
  givenUpRowOf,
  isWaiting,
  missingOf,
  clusterToJoin,
} from '../agreement/founding.ts';
import type { Founding } from '../agreement/founding.ts';
import { NoteWriter } from './note-writer.ts';
import { keepsGroups } from './own-options.ts';
import { cannotJoin, cannotSave, dataOf, shortHashOf, nodeOfKey } from '../claims/peers.ts';
import type { Peer } from '../claims/peers.ts';
import { wholeIn } from '../agreement/row-store.ts';
import { foundingText } from './waiting.ts';

export interface OwnDiskOptions extends Omit<DiskGroupsOptions, 'writer'> {
  /** Whether each held partition has been sent to all who hold it now. */
  hasSynced(): boolean;
}

export class OwnDisk {
  /** Only for data without groups. */
  readonly clusterAge: ClusterAge;
  readonly writer: NoteWriter;
  /** Set while the disk belongs to a cluster. */
  groups: DiskGroups | undefined;
  /** This disk and its node, as of the latest review. */
  member: Member = '@';
  /** Whether this process brings an unused disk to a cluster that it has not founded. */
  isNewcomer: boolean;
  readonly #options: OwnDiskOptions;
  /** By disk, the node on which it was last seen. */
  readonly #nodes: Map<string, string>;
  /** The files that a note of version 1 has not listed as whole, until their partitions have groups. */
  readonly #partial: Set<number>;
  /** `undefined` if the instance keeps no groups. */
  #disk: string | undefined;
  #cluster: string | undefined;
  #former: FormerNote | undefined;
  /** What the disk remembers of a cluster that it has left, until it enters one. */
  #leftNote: Pick<Note, 'disk' | 'left' | 'rows'> | undefined;
  #isUsed: boolean;
  #signed: Founding | undefined;
  /** Whether the disk has no cluster yet, and has met holders with `startEmpty: 'always'`. It then serves as they do. */
  #servesWithoutGroups = false;

  constructor(options: OwnDiskOptions) {
    const { service, count, copies, startEmpty, note, stored = [], log } = options;
    this.#options = options;
    this.isNewcomer = options.stored?.length === 0 && !note?.isUsed && startEmpty !== 'always';
    this.#nodes = new Map(note?.nodes);
    const isOld = startEmpty === 'never' || stored.length > 0;
    this.#isUsed = isOld || note?.isUsed === true;
    const foundersMin = startEmpty === 'always' ? 0 : copies;
    this.clusterAge = new ClusterAge({ count, foundersMin, isOld });
    const [noteNow, saved] = [() => this.#noteNow(), (now: Note) => this.#noteSaved(now)];
    this.writer = new NoteWriter({ ...options, noteNow, saved });
    if (options.stored !== undefined) this.writer.change();
    this.#partial = new Set(stored).difference(new Set(note?.former?.whole ?? stored));
    const left = keepsGroups(options) ? note?.left : (note?.cluster ?? note?.left);
    if (note && left) {
      // Without groups, a copy can miss writes or be made anew. The disk can still vote.
      const rows = new Map(note.rows.entries().map(([one, row]) => [one, lose(row)]));
      this.#leftNote = { disk: note.disk, left, rows };
    }
    if (!keepsGroups(options)) return;
    this.#disk = note?.disk ?? options.drawId();
    this.#former = note?.former;
    if (note?.cluster !== undefined) this.#enter(note.cluster, note.rows);
    const noted = new Set(note?.cluster === undefined ? this.#former?.whole : wholeIn(note.rows));
    const partitions = [...noted.difference(new Set(stored))];
    for (const partition of partitions) this.groups?.lose(partition);
    if (partitions.length === 0) return;
    log.warn(
      { service, partitions },
      'stored lacks partitions of the note, so their copies count as lost: let it list empty partitions too',
    );
  }

  /** Whether a copy serves only as its group allows, and none serves without one. Otherwise any copy does. */
  get followsGroups(): boolean {
    return this.#disk !== undefined && !this.#servesWithoutGroups;
  }

  /** Whether the note with which the disk would enter a cluster keeps failing. It then can hold nothing. */
  get cannotJoin(): boolean {
    return this.followsGroups && !this.#isMember && this.writer.failure !== undefined;
  }

  /** Until the note has the cluster, a crash would bring back what the disk was before. */
  get #isMember(): boolean {
    return this.#cluster !== undefined && this.writer.saved?.cluster === this.#cluster;
  }

  /** Begins a review. */
  update({ key, node }: Pick<Peer, 'key' | 'node'>): void {
    const { view, count } = this.#options;
    const peers = [...view.holders.peers.values()];
    const isListed = view.holders.peers.has(key);
    if (this.#disk === undefined) return this.clusterAge.update(peers, isListed);
    for (const peer of peers) this.#nodes.set(diskOf(peer.member), peer.node);
    // Until the claim shows the saved cluster, it says nothing about how much that serves.
    const isShown = view.holders.peers.get(key)?.claim.cluster === this.#cluster;
    const other = isShown ? clusterToJoin(this.#cluster, peers, count) : undefined;
    // A holder first sends its records to the other cluster. Until then, its quorums keep reads from missing them.
    if (other && (this.#cluster === undefined || this.#options.hasSynced())) this.#join(other);
    if (this.#cluster === undefined && isListed) this.#found(peers);
    this.member = `${this.#disk}@${shortHashOf(node)}`;
    if (!this.#isMember) return;
    const own = peers.filter(({ claim }) => claim.cluster === this.#cluster);
    this.groups?.update(this.member, new Map(own.map((peer) => [diskOf(peer.member), peer])));
  }

  /** `undefined` if any copy serves. */
  quorumOf(partition: number, asked: readonly string[]): number | undefined {
    if (!this.followsGroups) return undefined;
    const row = this.groups?.store.rowOf(partition) ?? unknownRow;
    return quorumOf(this.member, row, asked.map(shortHashOf));
  }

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
    if (isForAll || !this.followsGroups || this.groups !== undefined) return;
    const reason = foundingText([...view.holders.peers.values()], view.assignment.copies);
    if (reason)
      throw refusal(`All partitions of ${service} wait together: ${reason}, or give them all up.`);
  }

  /** The one step that can hide confirmed records: begins a new era for a partition that waits. Returns whether it did. */
  giveUp(partition: number): boolean {
    const { view } = this.#options;
    const listed = [...view.holders.peers.values()];
    const isOwn = ({ claim }: Peer): boolean =>
      claim.disk !== undefined && (claim.cluster ?? this.#cluster) === this.#cluster;
    const peers = listed.filter((peer) => isOwn(peer) && peer.isUsable && !cannotJoin(peer));
    // The holders of another cluster do not count, but those without groups serve the same data.
    const serving = view.holders
      .peersOf(partition)
      .filter((one) => peers.includes(one) || (one.isUsable && !one.claim.disk));
    if (!isWaiting(partition, serving, peers)) return false;
    const own = this.groups?.store.rowOf(partition).era ?? 0;
    const latest = Math.max(own, ...listed.filter(isOwn).map(({ claim }) => claim.era));
    const voters = peers.filter((peer) => !cannotSave(peer));
    const row = givenUpRowOf(partition, view, voters, latest);
    if (row === undefined) return false;
    // Servers that give up at the same moment must found one cluster, or each would wait for the disks of the other.
    const members = (): string[] => peers.map(({ member }) => member).sort();
    (this.groups ?? this.#enter(shortHashOf(members().join()))).announce(partition, row);
    return true;
  }

  /** For each node that is away, those of the partitions that wait for its disk. */
  awaitedFor(partitions: readonly number[]): Claim['awaited'] {
    const { groups } = this;
    const byNode = new Map<string, Set<number>>();
    if (groups === undefined) {
      const missing = partitions.length > 0 ? missingOf(this.#options.view, this.#former) : [];
      return new Map(missing.map((name) => [nodeOfKey(name), new Set(partitions)]));
    }
    for (const partition of partitions) {
      const health = groups.healthOf(partition);
      const { group, voted } = health.row;
      for (const member of group.concat(voted?.next ?? [])) {
        const node = health.peerOf(member) ? undefined : this.#nodes.get(diskOf(member));
        if (node !== undefined) byNode.getOrInsertComputed(node, () => new Set()).add(partition);
      }
    }
    return byNode;
  }

  /** The ids of a cluster and a founding bind this disk, so they are published only when the note has its own id. */
  get claim(): DiskClaim {
    const [disk, saved, witnessed] = [this.#disk, this.writer.saved, new Set<number>()];
    if (disk === undefined)
      return { age: this.clusterAge.age, partial: new Set(), witnessed, era: 0 };
    const witness = `${disk}@`;
    let era = 0;
    for (const [partition, row] of this.groups?.store.all ?? []) {
      era = Math.max(era, row.era);
      if (row.group.includes(witness)) witnessed.add(partition);
      if (row.epoch >= epochs.inherited) this.#partial.delete(partition);
    }
    const isSaved = saved?.disk === disk;
    const cluster = isSaved && saved.cluster === this.#cluster ? this.#cluster : undefined;
    const name = cluster === undefined ? this.#former?.name : undefined;
    return {
      age: cluster !== undefined || this.#isUsed ? 'old' : 'unknown',
      disk,
      cluster,
      signed: isSaved && cluster === undefined ? this.#signed?.id : undefined,
      formerName: name && shortHashOf(name),
      partial: this.#partial,
      witnessed,
      era,
    };
  }

  #found(peers: readonly Peer[]): void {
    const having = peers.filter(({ claim }) => dataOf(claim).length > 0);
    if (having.length > 0 && !this.#isUsed) {
      this.#isUsed = true;
      this.writer.change();
    }
    this.#servesWithoutGroups ||= having.some(({ claim }) => !claim.disk && !claim.hasEarlierRules);
    const disk = { count: this.#options.count, isUsed: this.#isUsed, former: this.#former };
    this.#signed = foundingOf(this.#options.view, disk);
    if (this.#signed && this.#signed.id === this.#leftNote?.left) {
      // The rows of the cluster that these disks have left would outrank the first ones. A new disk gives a new id.
      [this.#disk, this.#leftNote, this.#signed] = [this.#options.drawId(), undefined, undefined];
      this.writer.change();
    }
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
      this.#disk = this.#options.drawId();
      this.#signed = undefined;
    }
    const isReturning = cluster === this.#leftNote?.left;
    const groups = this.#enter(cluster, isReturning ? this.#leftNote?.rows : undefined);
    if (cluster !== this.#signed?.id) return;
    groups.found(this.#signed.rows);
    this.isNewcomer = false;
  }

  #enter(cluster: string, rows: ReadonlyMap<number, Row> = new Map()): DiskGroups {
    this.groups?.exchange.pages.stop();
    this.#cluster = cluster;
    this.#leftNote = undefined;
    this.#servesWithoutGroups = false;
    this.writer.change();
    return (this.groups = new DiskGroups({ ...this.#options, writer: this.writer }, rows));
  }

  #noteNow(): Note {
    const [disk, cluster] = [this.#disk, this.#cluster];
    const rows = this.groups?.store.snapshot() ?? new Map<number, Row>();
    const former = cluster === undefined || this.#partial.size > 0 ? this.#former : undefined;
    const isUsed = this.#isUsed || cluster !== undefined || disk === undefined;
    const { count } = this.#options;
    return { count, isUsed, disk, cluster, former, rows, nodes: this.#nodes, ...this.#leftNote };
  }

  #noteSaved(note: Note): void {
    // The disk may have given way to another cluster during the save.
    if (note.disk === this.#disk) this.groups?.reconsider(this.groups.store.saved(note.rows));
  }
}
