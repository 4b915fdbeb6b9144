/**
 * Schedules extra push/pulls while a cluster grows fast. A node sends each message more often the larger it believes
 * the cluster to be. When many nodes join at once, the cluster still looks small, so messages are sent too rarely. The
 * next regular push/pull may be half a minute away.
 *
 * So a node makes an extra push/pull when it knows 2 % more nodes (at least two) than after its last one. It repeats
 * this until a push/pull reveals no new node. The threshold may be too low for a cluster with constant churn of several
 * per cent.
 */

import type { StepScope } from './step-scope.ts';

/** Share of new nodes since the last push/pull that triggers an extra one. */
const growthMin = 0.02;

/** Delay of the first extra push/pull. The delay doubles each time, and is reset after a quiet period. */
const delayMsMin = 250;

/**
 * Delay per known node: a larger cluster waits longer, so that one exchange finds most of the new
 * nodes.
 */
const delayMsPerNode = 2;

export class EarlySync {
  #nodesAtSync = 1;
  #delayMs = delayMsMin;
  #isArmed = false;
  #lastAt = 0;
  /** Whether gossip has missed nodes. There may then be more nodes than the last push/pull has revealed. */
  #isIncomplete = false;

  /** Called after every push/pull, with the number of nodes that it has revealed. */
  synced(ctx: StepScope, newcomers: number): void {
    this.#nodesAtSync = Math.max(1, ctx.roster.size);
    if (newcomers === 0) this.#isIncomplete = false;
  }

  /** Arms an extra push/pull if there is a reason for one. */
  consider(ctx: StepScope): void {
    if (this.#isArmed || !this.isGrowing(ctx)) return;
    const { pushPullIntervalMs } = ctx.options;
    if (pushPullIntervalMs === 0) return;
    if (ctx.now - this.#lastAt > pushPullIntervalMs) this.#delayMs = delayMsMin;
    this.#isArmed = true;
    const delayMs = Math.max(this.#delayMs, delayMsPerNode * ctx.roster.size);
    // Random within the second half of the delay, so that nodes that joined together do not sync at
    // the same moment.
    ctx.arm(delayMs * (0.5 + ctx.random() / 2), { kind: 'early-sync' });
    this.#delayMs = Math.min(delayMs * 2, pushPullIntervalMs);
  }

  /** Called when an extra push/pull is due; returns whether there is still a reason for it. */
  isDue(ctx: StepScope): boolean {
    this.#isArmed = false;
    this.#lastAt = ctx.now;
    const isDue = this.isGrowing(ctx);
    // Continues until a push/pull reveals no new node, because gossip takes longest to deliver the
    // last few.
    this.#isIncomplete = isDue;
    return isDue;
  }

  /** Whether the cluster grows fast, which is the reason for an extra push/pull. */
  isGrowing(ctx: StepScope): boolean {
    return this.#isIncomplete || this.#hasGrown(ctx);
  }

  /** Whether the cluster has grown by enough since the last push/pull. */
  #hasGrown(ctx: StepScope): boolean {
    const nodes = this.#nodesAtSync;
    return ctx.roster.size >= nodes + Math.max(2, nodes * growthMin);
  }
}
