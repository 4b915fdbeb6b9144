/** Passes rows between the disks. A disk publishes a row while it asks for news, or while another disk's claim does. */

import { setMember } from '../../../utils/set-member.ts';
import { compareEpochs, diskOf, epochs, hasDisk, rowsOf } from './agreement.ts';
import type { Member, Row } from './agreement.ts';
import type { Disks, GroupHealth } from './group-health.ts';
import type { OwnContext } from '../local/own-context.ts';
import type { PartitionView } from '../claims/partition-view.ts';
import type { Peer } from '../claims/peers.ts';
import { textOf } from '../claims/row-codec.ts';
import type { Page, PublishedRow } from '../claims/row-codec.ts';
import { RowPages } from './row-pages.ts';
import type { RowStore } from './row-store.ts';

/** Only a listed disk can answer. So a partition that waits for others asks nothing, and the claims come to rest. */
export function needsNews(health: GroupHealth): boolean {
  const { disks, partition, row, received, holders } = health;
  if (row.epoch === epochs.unknown) return true;
  if ((row.promised || row.copy === 'lost') && health.isAlive) return true;
  const { isConfirmed } = health;
  const owners = health.ownersWith();
  const isConcerned = (peer: Peer): boolean =>
    holders.includes(peer) ||
    owners.includes(peer) ||
    peer.claim.declined.has(partition) ||
    (!isConfirmed && peer.claim.stored.has(partition));
  const listed = [...health.listed(row.group), ...disks.values().filter(isConcerned)];
  return listed.some(({ member }) => rowsOf([member], row, received).length === 0);
}

export class RowExchange {
  readonly pages: RowPages;
  readonly #store: RowStore;
  readonly #view: PartitionView;
  readonly #received = new Map<number, Map<string, Row>>();
  readonly #asking = new Set<number>();
  /** The partitions for which another disk's claim asks now. */
  #asked = new Set<number>();
  /** Those whose answer has not had its turn yet. The question may have left its page by then. */
  readonly #owed = new Set<number>();
  /** What this disk says of each partition. It is renewed after each `ask`. */
  readonly #published = new Map<number, PublishedRow>();

  constructor(store: RowStore, options: OwnContext) {
    this.#store = store;
    this.#view = options.view;
    this.pages = new RowPages(options.clock, () => options.wake());
  }

  receivedRowsOf(partition: number): Map<string, Row> {
    return this.#received.getOrInsertComputed(partition, () => new Map());
  }

  forget(partition: number): void {
    this.#received.delete(partition);
  }

  /** Reads the pages of the other disks. Returns the partitions that concern this one, and of which they have news. */
  hear(self: Member, disks: Disks, isInvolved: (partition: number) => boolean): readonly number[] {
    const [news, asked] = [[] as number[], new Set<number>()];
    for (const [disk, { claim }] of disks) {
      if (disk === diskOf(self)) continue;
      for (const [row, partitions] of claim.rows) {
        const isNamed = hasDisk(row.group, self) || hasDisk(row.promised?.next ?? [], self);
        for (const partition of partitions) {
          const own = this.#store.rowOf(partition);
          const order = compareEpochs(row, own);
          if (!isNamed && !isInvolved(partition)) {
            // Without holders, even an old row helps: it names disks that know more.
            if (row.asks && order < 0 && this.#view.holders.peersOf(partition).length === 0)
              asked.add(partition);
            continue;
          }
          if (row.asks && (own.epoch !== epochs.unknown || order > 0)) asked.add(partition);
          const known = this.receivedRowsOf(partition).get(disk);
          if (known === row) continue;
          this.receivedRowsOf(partition).set(disk, row);
          if (known === undefined || textOf(known) !== textOf(row)) news.push(partition);
        }
      }
    }
    for (const partition of asked.difference(this.#asked)) this.#owed.add(partition);
    this.#asked = asked;
    return news;
  }

  /** Says whether this disk needs news of a partition, whose row may have changed. */
  ask(partition: number, asks: boolean): void {
    setMember(this.#asking, partition, asks);
    this.#published.delete(partition);
  }

  pageOf(bytesMax: number): Page {
    const rowOf = (partition: number): PublishedRow => ({
      ...this.#store.publishedOf(partition),
      asks: this.#asking.has(partition),
    });
    const rows = (): Map<number, PublishedRow> => {
      const partitions = [...this.#asking, ...this.#asked, ...this.#owed];
      return new Map(
        partitions.map((one) => [one, this.#published.getOrInsertComputed(one, rowOf)]),
      );
    };
    const before = this.pages.page;
    const page = this.pages.pageOf(rows, bytesMax);
    if (page !== before) for (const [, all] of page) for (const one of all) this.#owed.delete(one);
    return page;
  }
}
