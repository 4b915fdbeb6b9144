/** A map with a maximum size. Use it when the keys come from outside, such as from URLs or other members. */

export class BoundedMap<Key, Value> extends Map<Key, Value> {
  readonly #sizeMax: number;

  constructor(sizeMax: number) {
    super();
    this.#sizeMax = sizeMax;
  }

  /** Sets an entry. If the map is full, the entry that was set longest ago is removed. */
  override set(key: Key, value: Value): this {
    this.delete(key);
    if (this.size >= this.#sizeMax) this.delete(this.keys().next().value as Key);
    return super.set(key, value);
  }
}
