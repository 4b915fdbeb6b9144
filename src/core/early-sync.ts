/**
 * Schedules extra push/pulls while a cluster grows fast. Gossip then misses nodes: the number of retransmissions
 * depends on the cluster size, and the nodes still underestimate that size. The next regular push/pull may be half a
 * minute away.
 *
 * So a node makes an extra push/pull when the cluster has grown by 2 % (at least two nodes) since its last push/pull.
 * The node repeats this until a push/pull reveals no new node. The threshold may be too low for a cluster with a
 * constant churn of several per cent.
 */

import { backOffMs } from '../model/back-off.ts';
import type { StepScope } from './step-scope.ts';

/** Minimum growth of the cluster since the last push/pull, as a fraction, that triggers an extra push/pull. */
const growthMin = 0.02;

/** Delay before the first extra push/pull. The delay doubles after each push/pull, and resets after a quiet period. */
const delayMsMin = 250;

/** Lower bound for the delay of an extra push/pull, in ms per known node. Waiting longer finds more new nodes. */
const delayMsPerNode = 2;

export class EarlySync {
  #nodesAtSync = 1;
  /** The number of extra push/pulls since the last quiet period. */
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
    // Waits a random 50 to 100 % of the delay, so that nodes that joined together do not sync at the same moment.
    ctx.arm(delayMs * (0.5 + ctx.random() / 2), { kind: 'early-sync' });
  }

  /** Called when an extra push/pull is due. Returns whether the push/pull is still needed. */
  isDue(ctx: StepScope): boolean {
    this.#isArmed = false;
    this.#lastAt = ctx.now;
    const isDue = this.isGrowing(ctx);
    // Extra push/pulls continue until one reveals no new node, because gossip is slowest for the last few nodes.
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
