/** The rows of this disk. Changes them only by `step`, and keeps the duty that this leaves to its caller: to save before it publishes. */

import { compareEpochs, unknownRow } from './agreement.ts';
import type { Member, ReceivedRows, Row } from './agreement.ts';
import { step } from './step.ts';
import type { DiskState, Input } from './step.ts';

type Rows = ReadonlyMap<number, Row>;

export class RowStore {
  readonly #rows: Map<number, Row>;
  /** The states in which a running call counts. */
  readonly #calling = new Map<number, DiskState>();
  #saved: Rows;
  /** The copies that the note on the disk may call whole. A save that runs, or has failed, may have replaced it. */
  #mayBeWhole: Set<number>;

  constructor(saved: Rows = new Map()) {
    this.#rows = new Map(saved);
    this.#saved = saved;
    this.#mayBeWhole = new Set(wholeIn(saved));
  }

  get all(): Rows {
    return this.#rows;
  }

  rowOf(partition: number): Row {
    return this.#rows.get(partition) ?? unknownRow;
  }

  stateOf(partition: number): DiskState {
    return this.#calling.get(partition) ?? { row: this.rowOf(partition) };
  }

  /** Returns whether the row has changed. */
  apply(self: Member, partition: number, received: ReceivedRows, input: Input): boolean {
    const before = this.stateOf(partition);
    const state = step(self, before, received, input);
    if (state.isAcquiring || state.sending) this.#calling.set(partition, state);
    else this.#calling.delete(partition);
    if (state.row === before.row) return false;
    this.#rows.set(partition, state.row);
    return true;
  }

  /** The partitions of which the note on the disk may say something outdated. */
  get unsaved(): readonly number[] {
    return this.#changedIn(this.#rows);
  }

  /** The rows for a save that begins now. */
  snapshot(): Rows {
    for (const partition of wholeIn(this.#rows)) this.#mayBeWhole.add(partition);
    return new Map(this.#rows);
  }

  /** The save of this snapshot has succeeded. Returns the partitions that it has changed. */
  saved(snapshot: Rows): readonly number[] {
    const partitions = this.#changedIn(snapshot);
    this.#saved = snapshot;
    this.#mayBeWhole = new Set(wholeIn(snapshot));
    return partitions;
  }

  /** Whether a crash could bring back a copy that no longer counts. Its file must not be half made or half deleted then. */
  mayReturn(partition: number): boolean {
    return this.rowOf(partition).copy !== 'whole' && this.#mayBeWhole.has(partition);
  }

  /** A promise, a vote and a whole copy count only when they are saved. An epoch that the disk may forget does no harm. */
  publishedOf(partition: number): Row {
    const [row, saved] = [this.rowOf(partition), this.#saved.get(partition) ?? unknownRow];
    const { era, epoch, group, missed } = row;
    const { promised, voted } = compareEpochs(saved, row) === 0 ? saved : unknownRow;
    const copy = row.copy === 'whole' && saved.copy !== 'whole' ? 'none' : row.copy;
    return { era, epoch, group, missed, copy, promised, voted };
  }

  #changedIn(rows: Rows): readonly number[] {
    return [...rows.keys()].filter((one) => rows.get(one) !== this.#saved.get(one));
  }
}

export function wholeIn(rows: Rows): Iterable<number> {
  return rows.keys().filter((partition) => rows.get(partition)?.copy === 'whole');
}
