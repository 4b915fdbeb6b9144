/**
 * Keeps the events that a node emits before it has met another node. Its event clock can then be far behind that of its
 * cluster, whose members would drop the events as too old. So the events get their final Lamport times when they are sent.
 */

import type { LamportTime } from '../../model/lamport.ts';
import type { UserEventMessage } from '../../model/serf-message.ts';
import type { StepScope } from '../step-scope.ts';

/** How long sent events are kept, in case the real cluster is still out of reach. Seeds are retried within minutes. */
const keptMs = 300_000;

export class EarlyEvents {
  #events: UserEventMessage[] = [];
  #unsent = 0;
  #keptUntil = Infinity;
  /** Until this time, the node is taken to be trying its seeds. */
  #seeksUntil = -Infinity;
  #waitsUntil: number | undefined;
  #members = 1;
  #grewAt = -Infinity;
  #hasLeapt = false;

  /** The number of Lamport times that unsent events have taken from the clock. */
  get unsent(): number {
    return this.#unsent;
  }

  add(ctx: StepScope, event: UserEventMessage, isSeeking: boolean): void {
    this.#unsent += 1;
    if (this.#events.push(event) > ctx.options.broadcastQueueMax) this.#events.shift();
    if (isSeeking) this.#seeksUntil = ctx.now + ctx.options.streamTimeoutMs;
  }

  /**
   * Called when the node has met only nodes whose clocks are not ahead. They may have just started too, so the other
   * seeds get one probe interval to answer.
   */
  waitsForSeeds(ctx: StepScope): boolean {
    if (this.#waitsUntil === undefined && ctx.now < this.#seeksUntil) {
      this.#waitsUntil = ctx.now + ctx.options.probeIntervalMs;
      ctx.arm(ctx.options.probeIntervalMs, { kind: 'early-events' });
    }
    return ctx.now < (this.#waitsUntil ?? -Infinity);
  }

  /** Returns the unsent events, renumbered from `first`. Those that were not kept leave a gap, which members notice. */
  take(ctx: StepScope, first: LamportTime): readonly UserEventMessage[] {
    const end = first + this.#unsent;
    const events = this.#unsent === 0 ? [] : this.#events.slice(-this.#unsent);
    this.#unsent = 0;
    this.#keptUntil = ctx.now + keptMs;
    return events.map((event, index) => ({ ...event, time: end - events.length + index }));
  }

  /**
   * Returns the sent events once more, renumbered from `time`, if the node has only now found its cluster. The clock
   * then leaps beyond the window, and unlike after a cut, unknown members appear.
   */
  takeAgain(
    ctx: StepScope & { readonly knownMembers: number },
    time: LamportTime,
    leap: number,
  ): readonly UserEventMessage[] {
    if (ctx.knownMembers > this.#members) this.#grewAt = ctx.now;
    this.#members = ctx.knownMembers;
    const { eventSlots, streamTimeoutMs } = ctx.options;
    // A clock that has passed a whole window step by step is not that of a few new nodes.
    if (ctx.now > this.#keptUntil || (!this.#hasLeapt && time - leap > eventSlots))
      this.#events = [];
    if (leap > eventSlots) {
      this.#hasLeapt = true;
      // Gossip can bring the clock before it brings the members.
      this.#keptUntil = ctx.now + streamTimeoutMs;
    }
    if (!this.#hasLeapt || ctx.now - this.#grewAt > streamTimeoutMs) return [];
    return this.#events.splice(0).map((event, index) => ({ ...event, time: time + index }));
  }

  get isEmpty(): boolean {
    return this.#events.length === 0;
  }
}
