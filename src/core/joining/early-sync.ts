/**
 * Schedules extra push/pulls while a cluster grows fast. During fast growth, the nodes underestimate the cluster size.
 * So they retransmit each message too few times, and gossip misses some nodes. The next regular push/pull might be half
 * a minute away.
 *
 * A node makes an extra push/pull when the cluster has grown by 2 % (at least two nodes) since the last push/pull. The
 * extra push/pulls continue as long as they reveal new nodes. Constant replacement of nodes can look like growth, and
 * can then cause needless push/pulls.
 */

import { backOffMs } from '../../utils/back-off.ts';
import type { StepScope } from '../step-scope.ts';

/** The growth threshold for an extra push/pull, as a fraction of the cluster size at the last push/pull. */
const growthMin = 0.02;

/** Delay before the first extra push/pull. The delay doubles after each push/pull, and resets after a quiet period. */
const delayMsMin = 250;

/**
 * Minimum delay of an extra push/pull, in ms per known node, before jitter is applied. A node in a larger cluster waits
 * longer, so that a single push/pull finds most of the new nodes.
 */
const delayMsPerNode = 2;

export class EarlySync {
  #nodesAtSync = 1;
  /** The number of recent extra push/pulls. A pause longer than `pushPullIntervalMs` resets this number. */
  #syncs = 0;
  #isArmed = false;
  #lastAt = 0;
  /** Whether gossip seems to have missed some nodes. Cleared when a push/pull finds no new node. */
  #isIncomplete = false;

  /** Called after every push/pull, with the number of new nodes that the push/pull has revealed. */
  synced(ctx: StepScope, newcomers: number): void {
    this.#nodesAtSync = Math.max(1, ctx.roster.size);
    if (newcomers === 0) this.#isIncomplete = false;
  }

  /** Schedules an extra push/pull if the cluster is growing fast. */
  consider(ctx: StepScope): void {
    if (this.#isArmed || !this.isGrowing(ctx)) return;
    const { pushPullIntervalMs } = ctx.options;
    if (pushPullIntervalMs === 0) return;
    if (ctx.now - this.#lastAt > pushPullIntervalMs) this.#syncs = 0;
    this.#isArmed = true;
    this.#syncs += 1;
    const pauseMs = backOffMs(this.#syncs, { firstMs: delayMsMin, maxMs: pushPullIntervalMs });
    const delayMs = Math.max(pauseMs, delayMsPerNode * ctx.roster.size);
    // Multiplies the delay by a random factor from 0.5 to 1. So nodes that joined together sync at different times.
    ctx.arm(delayMs * (0.5 + ctx.random() / 2), { kind: 'early-sync' });
  }

  /** Called when an extra push/pull is due. Returns whether the push/pull is still needed. */
  isDue(ctx: StepScope): boolean {
    this.#isArmed = false;
    this.#lastAt = ctx.now;
    const isDue = this.isGrowing(ctx);
    // The extra push/pulls continue as long as they reveal new nodes. Gossip is slow to reveal the last few nodes.
    this.#isIncomplete = isDue;
    return isDue;
  }

  /** Whether the cluster is growing fast enough to need an extra push/pull. */
  isGrowing(ctx: StepScope): boolean {
    return this.#isIncomplete || this.#hasGrown(ctx);
  }

  #hasGrown(ctx: StepScope): boolean {
    const nodes = this.#nodesAtSync;
    return ctx.roster.size >= nodes + Math.max(2, nodes * growthMin);
  }
}
