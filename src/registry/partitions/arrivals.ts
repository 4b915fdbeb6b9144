/**
 * Remembers when the instances appeared, and what they claimed then. After a cut, an instance is listed again before its
 * new record arrives, and before it has noticed who else has come or gone.
 */

import { partitionsMetaKey } from '../../model/services/partitions-meta.ts';
import type { Clock } from '../clock.ts';
import type { Peer } from './peers.ts';

/** A claim that has not been replaced in this time counts as current. */
export const refreshMs = 1_000;
/** In this time, an instance comes to suspect those that it no longer reaches, and lists those that are back. */
export const noticeMs = 5_000;
/** So many of the processes that have gone last are recognised if they return. */
const goneMax = 1_024;

interface Arrival {
  readonly process: string;
  /** The latest claim, as it was published. */
  readonly text: string | undefined;
  /** The partitions that the instance has held ever since. */
  readonly held: ReadonlySet<number>;
  readonly doubtedUntil: number;
  readonly recentUntil: number;
  /** Whether the same process had been listed before. */
  readonly isBack: boolean;
}

/** Each question has the cautious answer for an instance that is stale, or has appeared since the latest `update`. */
export class Arrivals {
  readonly #clock: Clock;
  readonly #wake: () => void;
  readonly #gone = new Set<string>();
  #byMember = new Map<string, Arrival>();
  #changedUntil = -Infinity;
  #cancelWake: (() => void) | undefined;

  constructor(clock: Clock, wake: () => void) {
    this.#clock = clock;
    this.#wake = wake;
  }

  /** `peers` are the listed instances, by member. */
  update(peers: ReadonlyMap<string, Peer>): void {
    const now = this.#clock.now();
    const before = this.#byMember;
    const fresh = [...peers.values()].filter(({ instance }) => !instance.isStale);
    this.#byMember = new Map(fresh.map((peer) => [peer.member, this.#next(peer, now)]));
    for (const [member, { process }] of before) {
      if (!this.#byMember.has(member)) this.#gone.add(process);
    }
    for (const oldest of this.#gone) {
      if (this.#gone.size <= goneMax) break;
      this.#gone.delete(oldest);
    }
    this.stop();
    const ends = [...this.#byMember.values()]
      .flatMap(({ doubtedUntil, recentUntil }) => [doubtedUntil, recentUntil])
      .concat(this.#changedUntil)
      .filter((end) => end > now);
    if (ends.length === 0) return;
    this.#cancelWake = this.#clock.after(Math.ceil(Math.min(...ends) - now), this.#wake);
  }

  /** Whether an instance has held a partition ever since it appeared. */
  cameWith(member: string, partition: number): boolean {
    return this.#byMember.get(member)?.held.has(partition) ?? true;
  }

  /** Whether an instance has just appeared, and its claim has not changed since. */
  isDoubted(member: string): boolean {
    return (this.#byMember.get(member)?.doubtedUntil ?? Infinity) > this.#clock.now();
  }

  /** Whether an instance has appeared so recently that it may count on others that this one has never reached. */
  isRecent(member: string): boolean {
    return (this.#byMember.get(member)?.recentUntil ?? Infinity) > this.#clock.now();
  }

  /** Whether an instance has just come back without a restart, as after a cut. */
  isReturning(member: string): boolean {
    return this.isRecent(member) && this.#byMember.get(member)?.isBack !== false;
  }

  /** Notes that this instance has ceased to hold a partition, or has become usable. An `update` must follow. */
  noteOwnChange(): void {
    this.#changedUntil = this.#clock.now() + refreshMs;
  }

  /** Whether the claims of the others may not yet reflect that change. */
  get hasJustChanged(): boolean {
    return this.#changedUntil > this.#clock.now();
  }

  stop(): void {
    this.#cancelWake?.();
    this.#cancelWake = undefined;
  }

  #next({ member, process, instance, claim }: Peer, now: number): Arrival {
    const before = this.#byMember.get(member);
    const text = instance.meta[partitionsMetaKey];
    if (before !== undefined && before.text === text) return before;
    const all = [...claim.held, ...claim.surplus];
    if (before !== undefined) {
      const held = new Set(all.filter((partition) => before.held.has(partition)));
      return { ...before, process, text, held, doubtedUntil: -Infinity };
    }
    const isBack = this.#gone.delete(process);
    const [doubtedUntil, recentUntil] = [now + refreshMs, now + noticeMs];
    return { process, text, held: new Set(all), doubtedUntil, recentUntil, isBack };
  }
}
