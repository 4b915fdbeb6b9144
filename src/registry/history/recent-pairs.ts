/** A bounded map whose key is a pair of strings. To join the two into one key would take longer than the look-up. */

type Pairs<Value> = Map<string, Map<string, Value>>;

export class RecentPairs<Value> {
  readonly #sizeMax: number;
  #young: Pairs<Value> = new Map();
  #old: Pairs<Value> = new Map();
  #youngSize = 0;

  /** Keeps at most `sizeMax` pairs. It forgets the older half of them at once. */
  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  get(first: string, second: string): Value | undefined {
    return this.#young.get(first)?.get(second) ?? this.#old.get(first)?.get(second);
  }

  /** Each `first` costs a map, so it should be the string that has fewer values. */
  set(first: string, second: string, value: Value): void {
    if (this.#youngSize >= this.#sizeMax / 2) {
      this.#old = this.#young;
      this.#young = new Map();
      this.#youngSize = 0;
    }
    const values = this.#young.getOrInsertComputed(first, () => new Map());
    const sizeBefore = values.size;
    values.set(second, value);
    this.#youngSize += values.size - sizeBefore;
  }
}
