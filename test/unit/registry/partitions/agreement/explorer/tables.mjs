// The containers of the explorer.

/** Numbers values by their text. */
export class Table {
  ids = new Map();
  values = [];
  idOf(value, key = JSON.stringify(value)) {
    if (!this.ids.has(key)) this.ids.set(key, this.values.push(value) - 1);
    return this.ids.get(key);
  }
}

export const memo = (cache, key, compute) => cache.getOrInsertComputed(key, compute);

export const subsetsOf = (list) =>
  list.reduce((all, one) => all.flatMap((set) => [set, [...set, one]]), [[]]);

/** A set of integers below 2 ** 53 that keeps their order, and where each came from. */
export class Queue {
  size = 0;
  keys = new Float64Array(1 << 16);
  parents = new Int32Array(1 << 16);
  #slots = new Int32Array(1 << 17);
  add(key, parent) {
    const slot = this.#find(key);
    if (this.#slots[slot] !== 0) return;
    this.keys[this.size] = key;
    this.parents[this.size] = parent;
    this.#slots[slot] = ++this.size;
    if (this.size < this.keys.length) return;
    const grown = (array) => {
      const larger = new array.constructor(2 * array.length);
      larger.set(array);
      return larger;
    };
    [this.keys, this.parents, this.#slots] = [
      grown(this.keys),
      grown(this.parents),
      new Int32Array(4 * this.size),
    ];
    for (let at = 0; at < this.size; at += 1) this.#slots[this.#find(this.keys[at])] = at + 1;
  }
  #find(key) {
    const mask = this.#slots.length - 1;
    let hash = Math.imul(key >>> 0, 0x9e3779b1) ^ Math.imul((key / 2 ** 24) >>> 0, 0x85ebca6b);
    for (
      hash = (hash ^ (hash >>> 15)) & mask;
      this.#slots[hash] !== 0 && this.keys[this.#slots[hash] - 1] !== key;
    )
      hash = (hash + 1) & mask;
    return hash;
  }
}
