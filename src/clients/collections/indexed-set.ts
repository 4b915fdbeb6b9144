/**
 * `IndexedSet` is an unordered set for short-lived objects, such as requests. A built-in `Set` would waste memory here. A
 * `Set` rebuilds its hash table often, and old tables keep finished requests alive until a full garbage collection.
 */

export interface Indexed {
  /** The index of this entry in its `IndexedSet`, or -1 if no `IndexedSet` holds it. Only `IndexedSet` changes this field. */
  position: number;
}

export class IndexedSet<Entry extends Indexed> {
  readonly #entries: Entry[] = [];

  get size(): number {
    return this.#entries.length;
  }

  add(entry: Entry): void {
    if (entry.position === -1) entry.position = this.#entries.push(entry) - 1;
  }

  /** Removes the entry. Returns whether it was in the set. */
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

  /** You can change the set during a loop. The loop skips any entry that was added or deleted in the meantime. */
  *[Symbol.iterator](): Generator<Entry, void, undefined> {
    for (const entry of this.#entries.slice()) {
      if (entry.position !== -1) yield entry;
    }
  }
}
