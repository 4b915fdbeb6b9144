/**
 * Schedules an extra push/pull after this node has joined a large cluster, and after a mass event.
 * Gossip often misses a node at these times, and the next regular push/pull is minutes away.
 */

import type { StepScope } from './step-scope.ts';

/** Up to this many nodes, regular push/pulls are at most two intervals apart. */
export const smallClusterNodes = 64;

/** A mass event is one in which this share of the nodes has come or gone. */
const massShare = 0.05;

/** The maximum delay per known node. The delay spreads the push/pulls of all nodes over time. */
const delayMsPerNode = 4;
const shortestDelayMs = 2_000;

interface Scope extends StepScope {
  /** How often any node came up or went down. */
  readonly liveChanges: number;
}

export class FinalSync {
  #changesAtSync = 0;
  /** The number of changes when the timer was armed; `undefined` while it is not armed. */
  #changesAtArming: number | undefined;
  #hasEntered = false;
  #isRequired = false;

  /** Requests a push/pull after the next quiet period, regardless of other push/pulls until then. */
  require(): void {
    this.#isRequired = true;
  }

  /** Called after each push/pull, with the number of changes that it has revealed. */
  synced(ctx: Scope, revealed: number, isFirst: boolean): void {
    if (isFirst) this.#hasEntered = ctx.roster.size > smallClusterNodes;
    // If the push/pull has revealed changes, the mass event may still be going on.
    if (revealed === 0 || isFirst) this.#changesAtSync = ctx.liveChanges;
  }

  /** Arms the timer if there is a reason. */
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
    // A push/pull that fails is not repeated.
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
