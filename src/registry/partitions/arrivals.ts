/**
 * Remembers when the instances appeared, and what they claimed then. After a cut, an instance is listed again before its
 * new record arrives, and before it has noticed whom it no longer reaches.
 */

import { partitionsMetaKey } from '../../model/services/partitions-meta.ts';
import type { Clock } from '../clock.ts';
import type { Peer } from './peers.ts';

/** A claim that has not been replaced in this time counts as current. */
const refreshMs = 1_000;
/** In this time, an instance comes to suspect those that it no longer reaches. */
const suspicionMs = 5_000;

interface Arrival {
  /** The latest claim, as it was published. */
  readonly text: string | undefined;
  /** The partitions that the instance has held ever since. */
  readonly held: ReadonlySet<number>;
  readonly doubtedUntil: number;
  readonly returningUntil: number;
}

export class Arrivals {
  readonly #clock: Clock;
  readonly #wake: () => void;
  #byMember = new Map<string, Arrival>();
  /** From this time on, an instance that appears as a holder has been cut off. Before, this instance is still joining. */
  #joinedAt = Infinity;
  #cancelWake: (() => void) | undefined;

  constructor(clock: Clock, wake: () => void) {
    this.#clock = clock;
    this.#wake = wake;
  }

  /** `peers` are the listed instances, by member. `isOld` says that the creation of the cluster is over. */
  update(peers: ReadonlyMap<string, Peer>, isOld: boolean): void {
    const now = this.#clock.now();
    if (isOld) this.#joinedAt = Math.min(this.#joinedAt, now + refreshMs);
    this.#byMember = new Map(
      Array.from(peers, ([member, peer]) => [member, this.#next(peer, now)]),
    );
    this.stop();
    const ends = [...this.#byMember.values()]
      .flatMap(({ doubtedUntil, returningUntil }) => [doubtedUntil, returningUntil])
      .filter((end) => end > now);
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

  /** Whether an instance has just come back from a cut. One that has appeared since the latest `update` may have. */
  isReturning(member: string): boolean {
    return (this.#byMember.get(member)?.returningUntil ?? Infinity) > this.#clock.now();
  }

  stop(): void {
    this.#cancelWake?.();
    this.#cancelWake = undefined;
  }

  #next({ member, instance, claim }: Peer, now: number): Arrival {
    const before = this.#byMember.get(member);
    const text = instance.meta[partitionsMetaKey];
    if (before !== undefined && before.text === text) return before;
    const all = [...claim.held, ...claim.surplus];
    if (before !== undefined) {
      const held = new Set(all.filter((partition) => before.held.has(partition)));
      return { ...before, text, held, doubtedUntil: -Infinity };
    }
    const wasCutOff = all.length > 0 && now >= this.#joinedAt;
    const returningUntil = wasCutOff ? now + suspicionMs : -Infinity;
    return { text, held: new Set(all), doubtedUntil: now + refreshMs, returningUntil };
  }
}
