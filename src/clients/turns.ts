/**
 * Lets instances take turns by weight. Each round has a new random order, so that clients do not move in step, and so
 * that a pattern in a client's requests does not always hit the same instance.
 */

import { shuffle } from '../model/random.ts';
import type { Random } from '../model/random.ts';
import { weightOf } from '../model/service.ts';
import type { ServiceInstance } from '../registry/api.ts';

/** Multiples of the golden ratio spread most evenly over the interval from 0 to 1. */
const goldenRatio = (Math.sqrt(5) - 1) / 2;

export class Turns {
  readonly #random: Random;
  #instances: readonly ServiceInstance[] = [];
  #weight = 0;
  #round: ServiceInstance[] = [];
  /** Decides which instances get a turn in this round, if their weights amount to fractions of a turn. */
  #offset: number;

  constructor(random: Random) {
    this.#random = random;
    this.#offset = random();
  }

  /** Whether the instance never gets a turn, because its weight is 0 and that of another instance is not. */
  isSpare(instance: ServiceInstance): boolean {
    return this.#weight > 0 && weightOf(instance) === 0;
  }

  set(instances: readonly ServiceInstance[]): void {
    this.#instances = instances;
    this.#weight = instances.reduce((sum, instance) => sum + weightOf(instance), 0);
    this.#round = [];
  }

  next(): ServiceInstance | undefined {
    if (this.#round.length === 0) this.#fill();
    return this.#round.pop();
  }

  /** A round has as many turns as there are instances. With equal weights, each instance has exactly one. */
  #fill(): void {
    const [instances, round] = [this.#instances, this.#round];
    const total = this.#weight || instances.length;
    this.#offset = (this.#offset + goldenRatio) % 1;
    let sum = 0;
    for (const instance of instances) {
      sum += this.#weight === 0 ? 1 : weightOf(instance);
      const turns = Math.floor((sum * instances.length) / total + this.#offset);
      while (round.length < turns) round.push(instance);
    }
    shuffle(round, this.#random);
  }
}
