/**
 * Fits the rows that a disk has to tell into its claim. If they are too many, they take turns in pages. A claim is a state,
 * so a reader can miss a page. The turns therefore go on for as long as there are such rows, but ever more slowly.
 */

import { backOffMs } from '../../../utils/back-off.ts';
import type { Clock } from '../../clock.ts';
import type { Page, PublishedRow } from '../claims/row-codec.ts';
import { bytesOfRow, membersMax, membersOf, textOf } from '../claims/row-codec.ts';
import { encodeSet } from '../claims/set-codec.ts';

/** How long a page stays. The time doubles after each full turn without news. */
const turns = { firstMs: 250, maxMs: 30_000 };

/** A row that waits for a page. */
interface Entry {
  readonly partition: number;
  readonly row: PublishedRow;
  /** Whether no page has shown this row of the partition yet. */
  readonly isNews: boolean;
  /** The turn in which the partition was last shown. */
  readonly turn: number;
}

export class RowPages {
  page: Page = [];
  readonly #clock: Clock;
  readonly #wake: () => void;
  /** What the latest page with a partition has said of it, and the number of that page. */
  readonly #shown = new Map<number, { readonly text: string; readonly turn: number }>();
  #turn = 0;
  #shownAt = -Infinity;
  /** The turn with which the current round of repeats began, and the number of rounds since the latest news. */
  #repeats = { since: 0, rounds: 0 };
  /** Set while rows wait for the next page. */
  #cancelTurn: (() => void) | undefined;

  constructor(clock: Clock, wake: () => void) {
    this.#clock = clock;
    this.#wake = wake;
  }

  /** News comes first, and then what has waited longest. The same rows give the same page, as long as they fit. */
  pageOf(rows: () => ReadonlyMap<number, PublishedRow>, bytesMax: number): Page {
    const shownMs = this.#clock.now() - this.#shownAt;
    if (this.#cancelTurn !== undefined && shownMs < turns.firstMs) return this.page;
    const queue = Array.from(rows(), ([partition, row]): Entry => {
      const { text, turn = 0 } = this.#shown.get(partition) ?? {};
      return { partition, row, isNews: text !== textOf(row), turn };
    }).sort((a, b) => Number(b.isNews) - Number(a.isNews) || a.turn - b.turn);
    const [first] = queue;
    if (first === undefined || first.isNews) this.#repeats = { since: this.#turn, rounds: 0 };
    else if (this.#cancelTurn !== undefined) return this.page;
    else if (first.turn > this.#repeats.since)
      this.#repeats = { since: this.#turn, rounds: this.#repeats.rounds + 1 };
    this.#turn += 1;
    this.#shownAt = this.#clock.now();
    this.page = fill(queue, bytesMax).sort((a, b) => (a[1][0] ?? 0) - (b[1][0] ?? 0));
    let left = queue.length;
    for (const [row, partitions] of this.page) {
      const shown = { text: textOf(row), turn: this.#turn };
      for (const partition of partitions) this.#shown.set(partition, shown);
      left -= partitions.length;
    }
    this.stop();
    if (left === 0) return this.page;
    this.#cancelTurn = this.#clock.after(backOffMs(this.#repeats.rounds + 1, turns), () => {
      this.#cancelTurn = undefined;
      this.#wake();
    });
    return this.page;
  }

  /** Ends the timer that only a registered instance needs. */
  stop(): void {
    this.#cancelTurn?.();
    this.#cancelTurn = undefined;
  }
}

/** Equal rows go together, in the order of their first entries. */
function fill(queue: readonly Entry[], bytesMax: number): Page[number][] {
  const page: Page[number][] = [];
  const named = new Set<string>();
  let room = bytesMax - '.M'.length;
  for (const alike of Map.groupBy(queue, (entry) => textOf(entry.row)).values()) {
    const { row } = alike[0] as Entry;
    const added = new Set(membersOf(row)).difference(named);
    room -= bytesOfRow(row, added);
    let taken = alike.map(({ partition }) => partition);
    // A part of a set needs at most three digits for each partition.
    if (page.length > 0 && encodeSet(taken).length > room)
      taken = taken.slice(0, Math.max(0, Math.floor(room / 3)));
    if (taken.length === 0 || named.size + added.size > membersMax) break;
    page.push([row, taken.sort((a, b) => a - b)]);
    for (const member of added) named.add(member);
    room -= encodeSet(taken).length;
  }
  return page;
}
