/**
 * Lets instances take turns by weight. The first round begins at a random instance, so that clients do not move in step.
 * Each further round is shifted at random, so that a pattern in a client's requests does not always hit the same instance.
 */

import { randomInteger, shuffle } from '../model/random.ts';
import type { Random } from '../model/random.ts';
import { weightOf } from '../model/service.ts';
import type { ServiceInstance } from '../registry/api.ts';

/** Multiples of the golden ratio spread most evenly over the interval from 0 to 1. */
const goldenRatio = (Math.sqrt(5) - 1) / 2;

/** A larger shift would space the requests to an instance less evenly, so that it would need more connections. */
const shiftMax = 3;

export class Turns {
  /** Lets each round begin where the last one began. Evenly spaced requests keep the queues of a full service shortest. */
  isStrict = false;
  readonly #random: Random;
  #instances: readonly ServiceInstance[] = [];
  #weight = 0;
  #hasEqualWeights = true;
  #round: readonly ServiceInstance[] = [];
  #position = 0;
  #turnsLeft = 0;
  /** Decides which instances get a turn in this round, if their weights amount to fractions of a turn. */
  #offset: number;

  constructor(random: Random) {
    this.#random = random;
    this.#offset = random();
  }

  /** Whether the instance never gets a turn, because its weight is 0 and that of another instance is not. */
  isSpare(instance: ServiceInstance): boolean {
    return !this.#hasEqualWeights && weightOf(instance) === 0;
  }

  set(instances: readonly ServiceInstance[]): void {
    this.#instances = instances;
    this.#weight = instances.reduce((sum, instance) => sum + weightOf(instance), 0);
    this.#hasEqualWeights = instances.every(
      (one) => weightOf(one) * instances.length === this.#weight,
    );
    this.#turnsLeft = 0;
    this.#position = randomInteger(this.#random, instances.length);
  }

  next(): ServiceInstance | undefined {
    if (this.#instances.length === 0) return undefined;
    if (this.#turnsLeft === 0) {
      // A steady order suits the CPU's caches, which matters with hundreds of connections.
      this.#round = this.#hasEqualWeights ? this.#instances : this.#weightedRound();
      this.#turnsLeft = this.#round.length;
      const shift = this.isStrict
        ? 0
        : 1 + randomInteger(this.#random, Math.min(this.#round.length, shiftMax));
      this.#position = (this.#position + shift) % this.#round.length;
    }
    this.#turnsLeft -= 1;
    return this.#round[this.#position++ % this.#round.length];
  }

  /** A round has as many turns as there are instances. It is shuffled, to separate the turns of a heavy instance. */
  #weightedRound(): ServiceInstance[] {
    const instances = this.#instances;
    const round: ServiceInstance[] = [];
    this.#offset = (this.#offset + goldenRatio) % 1;
    let sum = 0;
    for (const instance of instances) {
      sum += weightOf(instance);
      const turns = Math.floor((sum * instances.length) / this.#weight + this.#offset);
      while (round.length < turns) round.push(instance);
    }
    return shuffle(round, this.#random);
  }
}
