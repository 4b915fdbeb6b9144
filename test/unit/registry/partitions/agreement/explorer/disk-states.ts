/** The states of one disk, by number. Only the shipped `step` leads from one to another. */

import type {
  Group,
  Member,
  ReceivedRows,
  Row,
} from '../../../../../../src/registry/partitions/agreement/agreement.ts';
import type { DiskState, Input } from '../../../../../../src/registry/partitions/agreement/step.ts';
import type { Shipped } from './shipped.ts';
import { subsetsOf, Table } from './tables.ts';

/** The states to which the rows of the others can lead a disk. */
export interface Heard {
  readonly learnt: readonly number[];
  readonly admitted: readonly number[];
  /** Whether an `acquire` that began now could count at once. */
  readonly wouldJoin: boolean;
  readonly fenced: readonly number[];
  readonly syncing: readonly { readonly to: Group; readonly next: number }[];
  readonly votedWithoutSync: readonly number[];
}

const nothingHeard: readonly ReceivedRows[] = [new Map()];

export class DiskStates {
  readonly #shipped: Shipped;
  readonly #names: readonly string[];
  readonly #table = new Table<DiskState>();

  constructor(shipped: Shipped, names: readonly string[]) {
    this.#shipped = shipped;
    this.#names = names;
  }

  get(id: number): DiskState {
    return this.#table.get(id);
  }

  /** Equal states have the same fields in the same order, and so the same text. */
  idOf({ row, isAcquiring, sending }: DiskState): number {
    const { era, epoch, group, missed, copy, promised, voted, isFenced = false } = row;
    return this.#table.idOf({
      row: { era, epoch, group, missed, copy, promised, voted, isFenced },
      isAcquiring: isAcquiring === true,
      sending,
    });
  }

  /** The other states to which an input can lead. */
  after(self: Member, id: number, input: Input, mixes = nothingHeard): number[] {
    const state = this.get(id);
    const ids = new Set<number>();
    for (const received of mixes) {
      const next = this.#shipped.step(self, state, received, input);
      if (next !== state) ids.add(this.idOf(next));
    }
    ids.delete(id);
    return [...ids];
  }

  /** A disk may hear any mix of the rows that each disk has ever `published`. */
  hear(self: Member, now: number, published: readonly (readonly Row[])[]): Heard {
    const { replicasOf, mayStart } = this.#shipped;
    const { row } = this.get(now);
    const mixes = this.#mixesOf(published, row.epoch);
    const fenced = this.after(self, now, { type: 'fence' }, mixes);
    // Behind the fence, it matters only which copies are whole.
    const copies = this.#mixesOf(published.map(oneForEachCopy), row.epoch);
    const others = replicasOf(row.promised?.next ?? []).filter((member) => member !== self);
    const syncsFrom = (id: number) =>
      subsetsOf(others).flatMap((to) =>
        this.after(self, id, { type: 'sync-started', to }, copies).map((next) => ({ to, next })),
      );
    const votesFrom = (id: number) => this.after(self, id, { type: 'vote-without-sync' }, copies);
    const admit = (id: number) => this.after(self, id, { type: 'acquired' }, mixes);
    const isNew = row.copy === 'none' && !mayStart(self, row);
    return {
      learnt: this.after(self, now, { type: 'learn' }, mixes),
      admitted: admit(now),
      wouldJoin:
        isNew && this.after(self, now, { type: 'acquire-started' }).flatMap(admit).length > 0,
      fenced,
      syncing: row.copy === 'whole' ? [now, ...fenced].flatMap(syncsFrom) : [],
      votedWithoutSync: [...new Set([now, ...fenced].flatMap(votesFrom))],
    };
  }

  /** The rows of other epochs matter only one at a time. */
  #mixesOf(published: readonly (readonly Row[])[], epoch: number): readonly ReceivedRows[] {
    let mixes: (readonly [string, Row])[][] = [[]];
    const singles: (readonly [string, Row])[][] = [];
    for (const [at, rows] of published.entries()) {
      const entries = rows.map((row) => [this.#names[at]!, row] as const);
      const same = entries.filter(([, row]) => row.epoch === epoch);
      if (same.length > 0) mixes = mixes.flatMap((mix) => same.map((entry) => [...mix, entry]));
      singles.push(...entries.filter((entry) => !same.includes(entry)).map((entry) => [entry]));
    }
    return [...mixes, ...singles].map((mix) => new Map(mix));
  }
}

function oneForEachCopy(rows: readonly Row[]): readonly Row[] {
  return [...new Map(rows.map((row) => [`${row.epoch} ${row.copy}`, row])).values()];
}
