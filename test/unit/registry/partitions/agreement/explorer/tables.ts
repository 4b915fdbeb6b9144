/** The containers of the explorer. */

/** Numbers values by their text, from 0. */
export class Table<T> {
  readonly #ids = new Map<string, number>();
  readonly #values: T[] = [];

  idOf(value: T, text = JSON.stringify(value)): number {
    return this.#ids.getOrInsertComputed(text, () => this.#values.push(value) - 1);
  }

  get(id: number): T {
    return this.#values[id]!;
  }
}

export function subsetsOf<T>(list: readonly T[]): T[][] {
  return list.reduce<T[][]>((all, item) => all.flatMap((set) => [set, [...set, item]]), [[]]);
}

/** A set of integers below 2 ** 53 that keeps their order, and where each came from. A `Set` of millions is too slow. */
export class Queue {
  size = 0;
  #keys = new Float64Array(1 << 16);
  #parents = new Int32Array(1 << 16);
  /** A hash table with open addressing. A slot has the index of a key plus 1, or 0. */
  #slots = new Int32Array(1 << 17);

  keyAt(index: number): number {
    return this.#keys[index]!;
  }

  /** -1 for a first key. */
  parentOf(index: number): number {
    return this.#parents[index]!;
  }

  add(key: number, parent: number): void {
    const slot = this.#slotOf(key);
    if (this.#slots[slot] !== 0) return;
    this.#keys[this.size] = key;
    this.#parents[this.size] = parent;
    this.size += 1;
    this.#slots[slot] = this.size;
    if (this.size === this.#keys.length) this.#grow();
  }

  #grow(): void {
    const keys = new Float64Array(2 * this.size);
    const parents = new Int32Array(2 * this.size);
    keys.set(this.#keys);
    parents.set(this.#parents);
    this.#keys = keys;
    this.#parents = parents;
    this.#slots = new Int32Array(4 * this.size);
    for (let at = 0; at < this.size; at += 1) this.#slots[this.#slotOf(this.keyAt(at))] = at + 1;
  }

  #slotOf(key: number): number {
    const mask = this.#slots.length - 1;
    const hash = Math.imul(key >>> 0, 0x9e3779b1) ^ Math.imul((key / 2 ** 24) >>> 0, 0x85ebca6b);
    let slot = (hash ^ (hash >>> 15)) & mask;
    while (this.#slots[slot] !== 0 && this.#keys[this.#slots[slot]! - 1] !== key)
      slot = (slot + 1) & mask;
    return slot;
  }
}
