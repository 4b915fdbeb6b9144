/** Round robin: lets the instances of one pool take turns. */

import { randomInteger, shuffle } from '../../utils/random.ts';
import type { Random } from '../../utils/random.ts';

/**
 * How one round follows another. `strict` repeats it, and `shuffled` draws a new order. `shifted` begins each round a few
 * places further, so that clients do not move in step, and a pattern in the requests does not always hit one instance.
 */
export type Rotation = 'strict' | 'shifted' | 'shuffled';

/** Multiples of the golden ratio spread most evenly over the interval from 0 to 1. */
const goldenRatio = (Math.sqrt(5) - 1) / 2;

/** A larger shift would space the requests to an instance less evenly, so that it would need more connections. */
const shiftMax = 3;

export class Turns<Member extends { readonly weight: number }> {
  readonly #rotation: Rotation;
  readonly #random: Random;
  #members: readonly Member[] = [];
  #weight = 0;
  #hasEqualWeights = true;
  #round: readonly Member[] = [];
  #position = 0;
  #turnsLeft = 0;
  /** Decides which instances get a turn in this round, if their weights amount to fractions of a turn. */
  #offset: number;

  constructor(rotation: Rotation, random: Random) {
    this.#rotation = rotation;
    this.#random = random;
    this.#offset = random();
  }

  get members(): readonly Member[] {
    return this.#members;
  }

  set members(members: readonly Member[]) {
    // A program may create a client for each request, so clients must not all begin at the same instance.
    if (this.#rotation === 'strict' && this.#round.length === 0)
      this.#position = Math.floor(this.#offset * members.length);
    this.#members = members;
    this.#weight = members.reduce((sum, { weight }) => sum + weight, 0);
    this.#hasEqualWeights = members.every(({ weight }) => weight === members[0]?.weight);
    this.#turnsLeft = 0;
    if (this.#rotation === 'shifted') this.#position = randomInteger(this.#random, members.length);
  }

  /** The pool must not be empty. */
  next(): Member {
    if (this.#turnsLeft === 0) {
      // A steady order suits the CPU's caches, which matters with hundreds of connections.
      const isSteady = this.#hasEqualWeights && this.#rotation !== 'shuffled';
      this.#round = isSteady ? this.#members : this.#drawRound();
      this.#turnsLeft = this.#round.length;
      if (this.#rotation === 'shifted')
        this.#position += 1 + randomInteger(this.#random, Math.min(this.#turnsLeft, shiftMax));
      this.#position %= this.#turnsLeft;
    }
    this.#turnsLeft -= 1;
    return this.#round[this.#position++ % this.#round.length] as Member;
  }

  /** A round has as many turns as there are instances. It is shuffled, to separate the turns of a heavy instance. */
  #drawRound(): Member[] {
    const members = this.#members;
    const round: Member[] = [];
    this.#offset = (this.#offset + goldenRatio) % 1;
    let sum = 0;
    for (const member of members) {
      sum += member.weight;
      const turns = Math.floor((sum * members.length) / this.#weight + this.#offset);
      while (round.length < turns) round.push(member);
    }
    return shuffle(round, this.#random);
  }
}
