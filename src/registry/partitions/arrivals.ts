/**
 * Remembers what the instances claimed when they appeared. After a cut, an instance is listed again before its new record
 * arrives, so that claim may be long out of date.
 */

import { partitionsMetaKey } from '../../model/services/partitions-meta.ts';
import type { Clock } from '../clock.ts';
import type { Peer } from './peers.ts';

/** A claim that has not been replaced in this time counts as current. */
const refreshMs = 1_000;

interface Arrival {
  /** The latest claim, as it was published. */
  readonly text: string | undefined;
  /** The partitions that the instance has held ever since. */
  readonly held: ReadonlySet<number>;
  readonly doubtedUntil: number;
}

export class Arrivals {
  readonly #clock: Clock;
  readonly #wake: () => void;
  #byMember = new Map<string, Arrival>();
  #cancelWake: (() => void) | undefined;

  constructor(clock: Clock, wake: () => void) {
    this.#clock = clock;
    this.#wake = wake;
  }

  /** `peers` are the listed instances, by member. */
  update(peers: ReadonlyMap<string, Peer>): void {
    const now = this.#clock.now();
    const before = this.#byMember;
    this.#byMember = new Map(
      Array.from(peers, ([member, peer]) => [member, next(before.get(member), peer, now)]),
    );
    this.stop();
    const ends = [...this.#byMember.values()].flatMap(({ doubtedUntil }) =>
      doubtedUntil > now ? doubtedUntil : [],
    );
    if (ends.length === 0) return;
    this.#cancelWake = this.#clock.after(Math.ceil(Math.min(...ends) - now), this.#wake);
  }

  /** Whether an instance has held a partition ever since it appeared. */
  cameWith(member: string, partition: number): boolean {
    return this.#byMember.get(member)?.held.has(partition) === true;
  }

  /** Whether an instance has just appeared, and its claim has not changed since. */
  isDoubted(member: string): boolean {
    return (this.#byMember.get(member)?.doubtedUntil ?? -Infinity) > this.#clock.now();
  }

  stop(): void {
    this.#cancelWake?.();
    this.#cancelWake = undefined;
  }
}

function next(before: Arrival | undefined, { instance, claim }: Peer, now: number): Arrival {
  const text = instance.meta[partitionsMetaKey];
  if (before !== undefined && before.text === text) return before;
  const all = [...claim.held, ...claim.surplus];
  if (before === undefined) return { text, held: new Set(all), doubtedUntil: now + refreshMs };
  const held = new Set(all.filter((partition) => before.held.has(partition)));
  return { text, held, doubtedUntil: -Infinity };
}
