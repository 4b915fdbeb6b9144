/**
 * Schedules an extra push/pull after this node has joined a large cluster, and after many nodes have joined or gone at
 * once. Gossip often misses a node at these times, and the next regular push/pull is minutes away.
 */

import type { StepScope } from './step-scope.ts';

/**
 * Maximum number of nodes in a "small" cluster. Such a cluster runs push/pulls at least every 2 × `pushPullIntervalMs`.
 */
export const smallClusterNodes = 64;

/** Minimum fraction of the nodes that must come up or go down to trigger an extra push/pull. */
const massShare = 0.05;

/** How much each node in the cluster adds to the maximum random delay of the extra push/pull. This spreads the load. */
const delayMsPerNode = 4;
const shortestDelayMs = 2_000;

interface Scope extends StepScope {
  /** Total number of times that any node came up or went down. */
  readonly liveChanges: number;
}

export class FinalSync {
  #changesAtSync = 0;
  /** The value of `liveChanges` when the timer was set. `undefined` while no timer is set. */
  #changesAtArming: number | undefined;
  #hasEntered = false;
  #isRequired = false;

  /** Requests an extra push/pull for when the membership is stable. It runs even if other push/pulls run first. */
  require(): void {
    this.#isRequired = true;
  }

  /** Called after each push/pull, with the number of membership changes that the push/pull has revealed. */
  synced(ctx: Scope, revealed: number, isFirst: boolean): void {
    if (isFirst) this.#hasEntered = ctx.roster.size > smallClusterNodes;
    // Resets the count of changes after the first push/pull, or after one that found nothing new. If a later push/pull
    // finds changes, nodes may still be joining or failing, so the count continues.
    if (revealed === 0 || isFirst) this.#changesAtSync = ctx.liveChanges;
  }

  /** Sets the timer if an extra push/pull is needed. */
  consider(ctx: Scope): void {
    if (this.#changesAtArming !== undefined || !this.#hasReason(ctx)) return;
    this.#changesAtArming = ctx.liveChanges;
    ctx.arm(shortestDelayMs + ctx.random() * delayMsPerNode * ctx.roster.size, {
      kind: 'final-sync',
    });
  }

  /** Called when the timer fires; returns whether to make the push/pull now. */
  isDue(ctx: Scope): boolean {
    const isQuiet = this.#changesAtArming === ctx.liveChanges;
    this.#changesAtArming = undefined;
    if (!this.#hasReason(ctx) || !(isQuiet || this.#hasEntered)) return false;
    // The need for this push/pull is cleared in advance, so the push/pull is not repeated if it fails.
    this.#hasEntered = false;
    if (isQuiet) {
      this.#changesAtSync = ctx.liveChanges;
      this.#isRequired = false;
    }
    return true;
  }

  #hasReason({ roster: { size }, options, liveChanges }: Scope): boolean {
    if (size <= smallClusterNodes || options.pushPullIntervalMs === 0) return false;
    return (
      this.#hasEntered || this.#isRequired || liveChanges - this.#changesAtSync >= size * massShare
    );
  }
}
