/** A read-only view of a map. The view reflects later changes to the map. Even a type cast cannot make it writable. */

const inspect = Symbol.for('nodejs.util.inspect.custom');

/** A read-only view of a map. It reads from the map without copying it. */
export class ReadOnlyMap<K, V> implements ReadonlyMap<K, V> {
  readonly #map: ReadonlyMap<K, V>;

  constructor(map: ReadonlyMap<K, V>) {
    this.#map = map;
  }

  get size(): number {
    return this.#map.size;
  }

  get(key: K): V | undefined {
    return this.#map.get(key);
  }

  has(key: K): boolean {
    return this.#map.has(key);
  }

  forEach(visit: (value: V, key: K, map: ReadonlyMap<K, V>) => void, thisArg?: unknown): void {
    // Pass the view to the callback, not the underlying map.
    for (const [key, value] of this.#map) visit.call(thisArg, value, key, this);
  }

  entries(): MapIterator<[K, V]> {
    return this.#map.entries();
  }

  keys(): MapIterator<K> {
    return this.#map.keys();
  }

  values(): MapIterator<V> {
    return this.#map.values();
  }

  [Symbol.iterator](): MapIterator<[K, V]> {
    return this.#map[Symbol.iterator]();
  }

  get [Symbol.toStringTag](): string {
    return 'ReadOnlyMap';
  }

  /** Makes `JSON.stringify` write the map as an object. */
  toJSON(): Readonly<Record<string, V>> {
    return Object.fromEntries(this.#map);
  }

  /** Lets `console.log` show the entries. */
  [inspect](): ReadonlyMap<K, V> {
    return new Map(this.#map);
  }
}
