/**
 * An unordered set for objects that live as long as one request. A `Set` would rebuild its table every few requests,
 * and its discarded tables keep finished requests alive until the next full garbage collection.
 */

export interface Listed {
  /** The position in the roster, or -1. Only the roster changes it. */
  position: number;
}

export class Roster<Entry extends Listed> {
  readonly #entries: Entry[] = [];

  get size(): number {
    return this.#entries.length;
  }

  add(entry: Entry): void {
    if (entry.position === -1) entry.position = this.#entries.push(entry) - 1;
  }

  /** Returns whether the entry was listed. */
  delete(entry: Entry): boolean {
    if (entry.position === -1) return false;
    const last = this.#entries.pop() as Entry;
    if (last !== entry) {
      this.#entries[entry.position] = last;
      last.position = entry.position;
    }
    entry.position = -1;
    return true;
  }

  /** Entries may be added and deleted during the iteration. Neither new nor deleted entries are visited. */
  *[Symbol.iterator](): Generator<Entry, void, undefined> {
    for (const entry of this.#entries.slice()) {
      if (entry.position !== -1) yield entry;
    }
  }
}
