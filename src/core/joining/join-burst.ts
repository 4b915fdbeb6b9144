/**
 * Postpones the less urgent work of a new node that has joined together with many others ({@link ./join-batch.ts}).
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

/** Maximum delay of gossip and tethers after a slow join. The first tethers are thus dialled during the burst. */
const holdMsMax = 750;

const joinFacts: ReadonlySet<Fact['kind']> = new Set([
  'node-joined',
  'member-joined',
  'member-time-advanced',
]);

export class JoinBurst {
  /** The time until which the burst is assumed to continue. */
  endsAt = -Infinity;
  /** Whether this node's join was slow. */
  isSlow = false;
  /** The time before which this node opens no tethers. */
  tethersAt = -Infinity;
  /** The time before which this node does not gossip, unless it has news other than joins. */
  gossipAt = -Infinity;

  /** Called when a batched reply has arrived, `tookMs` after the join began. */
  enter(now: number, tookMs: number): void {
    this.endsAt = now + burstMs;
    this.isSlow = tookMs > slowJoinMs;
    if (this.isSlow) this.gossipAt = now + Math.min(2 * tookMs, holdMsMax);
    this.tethersAt = Math.max(now + tetherDelayMs, this.gossipAt);
  }

  /** Any change other than a join must spread at once. */
  fact({ kind, at }: Fact): void {
    if (at < this.gossipAt && !joinFacts.has(kind)) this.gossipAt = -Infinity;
  }
}
