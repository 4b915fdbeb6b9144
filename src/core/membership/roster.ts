/** The names of the nodes that SWIM knows, in the random order in which they are probed. */

import type { Random } from '../../utils/random.ts';
import { randomInteger, shuffle } from '../../utils/random.ts';

/**
 * Round-robin over a shuffled list. Every node is probed once per round, so a failure is noticed within at most 2n − 1
 * intervals (SWIM, section 4.3).
 */
export class Roster {
  #names: string[] = [];
  #index = 0;

  get names(): readonly string[] {
    return this.#names;
  }

  get size(): number {
    return this.#names.length;
  }

  /** Adds a name at a random index, so that new nodes are not always probed last. */
  add(name: string, random: Random): void {
    const index = randomInteger(random, this.#names.length + 1);
    const displaced = this.#names[index];
    if (displaced === undefined) this.#names.push(name);
    else {
      this.#names[index] = name;
      this.#names.push(displaced);
    }
  }

  /** Returns the name of the next node to probe, or `undefined` at the end of the round. */
  next(): string | undefined {
    const name = this.#names[this.#index];
    this.#index += 1;
    return name;
  }

  /** Starts another round in a new order, with the names for which `keep` returns true. */
  restart(keep: (name: string) => boolean, random: Random): void {
    this.#names = shuffle(this.#names.filter(keep), random);
    this.#index = 0;
  }
}
