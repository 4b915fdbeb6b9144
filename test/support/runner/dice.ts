/** Chance that can be had again: every choice of a run comes from its seed. */

/** Mulberry32: values in [0, 1). */
export class Dice {
  #state: number;

  constructor(seed: number) {
    this.#state = seed >>> 0;
  }

  next(): number {
    this.#state = (this.#state + 0x6d2b79f5) >>> 0;
    let mixed = this.#state;
    mixed = Math.imul(mixed ^ (mixed >>> 15), mixed | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  }

  between(min: number, max: number): number {
    return min + this.next() * (max - min);
  }

  /** `count` of them, each once, in no order. */
  some<T>(of: readonly T[], count: number): readonly T[] {
    const rest = [...of];
    const taken: T[] = [];
    while (taken.length < count && rest.length > 0) {
      taken.push(...rest.splice(Math.floor(this.next() * rest.length), 1));
    }
    return taken;
  }

  one<T>(of: readonly T[]): T {
    const [taken] = this.some(of, 1);
    if (taken === undefined) throw new Error('there is nothing to choose from');
    return taken;
  }
}
