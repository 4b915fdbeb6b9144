/**
 * Schedules an extra push/pull in two cases: this node has joined a large cluster, or many nodes have joined or gone in
 * a short time. In both cases gossip often misses a node, and the next regular push/pull is minutes away.
 */

import type { StepScope } from '../step-scope.ts';

/**
 * Maximum number of nodes in a "small" cluster. In a small cluster, the interval between two regular push/pulls is at
 * most 2 × `pushPullIntervalMs`.
 */
export const smallClusterNodes = 64;

/** The threshold for an extra push/pull: the number of membership changes divided by the cluster size. */
const massShare = 0.05;

/** Maximum random delay of the extra push/pull, per node in the cluster. The random delay spreads the load. */
const delayMsPerNode = 4;
const shortestDelayMs = 2_000;

interface Scope extends StepScope {
  /** Total number of times that any node came up or went down. */
  readonly census: { readonly liveChanges: number };
}

export class FinalSync {
  #changesAtSync = 0;
  /** The value of `liveChanges` when the timer was set. `undefined` while no timer is set. */
  #changesAtArming: number | undefined;
  #hasEntered = false;
  #isRequired = false;

  /**
   * Requests an extra push/pull, which runs when the membership is stable. Other push/pulls that run in the meantime do
   * not cancel the request.
   */
  require(): void {
    this.#isRequired = true;
  }

  /** Called after each push/pull. `revealed` is the number of membership changes that the push/pull found. */
  synced(ctx: Scope, revealed: number, isFirst: boolean): void {
    if (isFirst) this.#hasEntered = ctx.roster.size > smallClusterNodes;
    // If the push/pull found changes, nodes might still be joining or failing. So the count of changes is not reset.
    // The first push/pull is the exception, and always resets the count.
    if (revealed === 0 || isFirst) this.#changesAtSync = ctx.census.liveChanges;
  }

  /** Sets the timer if an extra push/pull is needed. */
  consider(ctx: Scope): void {
    if (this.#changesAtArming !== undefined || !this.#hasReason(ctx)) return;
    this.#changesAtArming = ctx.census.liveChanges;
    ctx.arm(shortestDelayMs + ctx.random() * delayMsPerNode * ctx.roster.size, {
      kind: 'final-sync',
    });
  }

  /** Called when the timer fires; returns whether to make the push/pull now. */
  isDue(ctx: Scope): boolean {
    const isQuiet = this.#changesAtArming === ctx.census.liveChanges;
    this.#changesAtArming = undefined;
    if (!this.#hasReason(ctx) || !(isQuiet || this.#hasEntered)) return false;
    // Marks the push/pull as done before it starts. So a push/pull that fails is not repeated.
    this.#hasEntered = false;
    if (isQuiet) {
      this.#changesAtSync = ctx.census.liveChanges;
      this.#isRequired = false;
    }
    return true;
  }

  #hasReason({ roster: { size }, options, census }: Scope): boolean {
    if (size <= smallClusterNodes || options.pushPullIntervalMs === 0) return false;
    return (
      this.#hasEntered ||
      this.#isRequired ||
      census.liveChanges - this.#changesAtSync >= size * massShare
    );
  }
}
