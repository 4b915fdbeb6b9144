/**
 * Keeps a badly connected node from failing and returning over and over (docs/internals/adr/0018), because each such
 * change makes every member move work. The node withholds its refutation until some member has answered it for a
 * time that grows with each failure. The count lives in the flapping process, so a restart ends the delay.
 */

import type { StepScope } from '../step-scope.ts';

/** For how many probe intervals the connection must be stable after the first, second, third and any later failure. */
const stableIntervals = [0, 5, 15, 30] as const;

/** Number of probe intervals after which earlier failures are forgotten, and a withheld refutation is sent. */
const memoryIntervals = 300;

interface Accusation {
  readonly incarnation: number;
  readonly from: string;
}

export class FlapDamping {
  #failures = 0;
  /** The last incarnation of this node that was declared failed. Each incarnation counts as one failure. */
  #failedIncarnation = 0;
  /** When this node was last declared failed, or last returned. */
  #changedAt = -Infinity;
  #suppression: { readonly since: number; accusation: Accusation } | undefined;

  /** Whether this node lets the others list it as failed. */
  get isSuppressed(): boolean {
    return this.#suppression !== undefined;
  }

  /** Called when nobody has answered this node, and it learns that it was declared failed. */
  declaredFailed(ctx: StepScope, accusation: Accusation): void {
    if (accusation.incarnation <= this.#failedIncarnation) return;
    if (ctx.now - this.#changedAt > memoryMs(ctx)) this.#failures = 0;
    this.#failures += 1;
    this.#failedIncarnation = accusation.incarnation;
    this.#changedAt = ctx.now;
    if (this.#stableMs(ctx) === 0 || this.isSuppressed) return;
    this.#suppression = { since: ctx.now, accusation };
    const text = 'this node lets the others list it as failed until its connection is stable';
    ctx.noteThrottled('warn', text, { failures: this.#failures, stableMs: this.#stableMs(ctx) });
  }

  /** Whether the refutation of an accusation must wait. If so, the accusation is kept for later. */
  withholds(accusation: Accusation): boolean {
    const suppression = this.#suppression;
    if (suppression === undefined) return false;
    if (accusation.incarnation > suppression.accusation.incarnation)
      suppression.accusation = accusation;
    return true;
  }

  /** Returns the accusation to refute if the delay is over. `isolatedAt` is when nobody last answered this node. */
  dueToRefute(ctx: StepScope, isolatedAt: number): Accusation | undefined {
    if (this.#suppression === undefined) return undefined;
    const isStable = ctx.now - isolatedAt >= this.#stableMs(ctx);
    const isOverdue = ctx.now - this.#suppression.since >= memoryMs(ctx);
    return isStable || isOverdue ? this.#suppression.accusation : undefined;
  }

  /** Called when this node announces itself, for whatever reason. */
  announced(ctx: StepScope): void {
    if (this.#suppression === undefined) return;
    this.#suppression = undefined;
    this.#changedAt = ctx.now;
  }

  #stableMs(ctx: StepScope): number {
    const intervals = stableIntervals[Math.min(this.#failures, stableIntervals.length) - 1] ?? 0;
    return intervals * ctx.options.probeIntervalMs;
  }
}

function memoryMs(ctx: StepScope): number {
  return memoryIntervals * ctx.options.probeIntervalMs;
}
