/**
 * Extra push/pulls while a cluster grows fast. The cluster size that a node knows limits how often
 * it sends a message. When many nodes join at once, most of these transmissions are used up while
 * the cluster still looks small, and the next regular push/pull is half a minute away.
 *
 * A node that knows 2 % more nodes than after its last push/pull (and at least two) makes another one
 * with a random member, at a random moment of the second half of a delay. It goes on until a push/pull
 * shows nobody new.
 *
 * Reconsider the threshold for clusters whose membership churns by more than a few per cent for
 * long.
 */

import type { StepScope } from './step-scope.ts';

/** Share of new nodes since the last push/pull that triggers an extra one. */
const growthMin = 0.02;

/** Delay of the first extra push/pull. Each one doubles it; a quiet time resets it. */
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
  /**
   * Whether gossip has missed nodes, so that there may be more than the last push/pull has
   * revealed.
   */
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
