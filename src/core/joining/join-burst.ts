/**
 * Postpones the less urgent work of the nodes that take part in a burst of joins ({@link ./join-batch.ts}).
 * The seed has already told every member about the new nodes. So gossip about them only repairs lost packets, and it
 * takes CPU time from the nodes that are still joining.
 */

import type { Fact } from '../../model/fact.ts';

/** How long a burst is assumed to continue after this node has joined. */
const burstMs = 1_000;

/** The delay before the first tethers, if the join was quick. */
const tetherDelayMs = 25;

/** A join that takes longer than this shows that the machines are busy, or that many more nodes are joining. */
const slowJoinMs = 100;

/** The delay after a slow join, as a multiple of its duration. Merging a reply takes longer than asking for it. */
const holdFactor = 4;

/** Maximum delay after a slow join. The first tethers are thus dialled during the burst. */
const holdMsMax = 750;

const joinFacts: ReadonlySet<Fact['kind']> = new Set([
  'node-joined',
  'member-joined',
  'member-time-advanced',
]);

export class JoinBurst {
  /** The time until which the burst is assumed to continue. */
  endsAt = -Infinity;
  /** The time before which this node opens no tethers. */
  tethersAt = -Infinity;
  /** The time before which this node neither probes nor gossips, unless it has urgent news. */
  quietUntil = -Infinity;
  #isSlow = false;
  #isSeed = false;

  /** Called when a batched reply has arrived, `tookMs` after the join began. */
  enter(now: number, tookMs: number): void {
    this.endsAt = now + burstMs;
    this.#isSlow = tookMs > slowJoinMs;
    if (this.#isSlow) this.quietUntil = now + Math.min(holdFactor * tookMs, holdMsMax);
    this.tethersAt = Math.max(now + tetherDelayMs, this.quietUntil);
  }

  /**
   * Called when this node has answered a batch that holds all other members. A seed cannot tell how long they take to
   * merge its reply, so it assumes the slowest case.
   */
  enterAsSeed(now: number): void {
    this.enter(now, Infinity);
    this.#isSeed = true;
  }

  /** Whether this node is in a burst in which it postpones its gossip, probes and tethers. */
  isSlowAt(now: number): boolean {
    return this.#isSlow && now < this.endsAt;
  }

  /** Any change other than a join must spread at once. The seed also spreads further joins at once. */
  fact({ kind, at }: Fact): void {
    if (at < this.quietUntil && (this.#isSeed || !joinFacts.has(kind))) this.quietUntil = -Infinity;
  }
}
