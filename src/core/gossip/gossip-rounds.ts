/**
 * Decides when broadcasts are sent. First rounds go out at once, and retransmissions once per gossip interval.
 *
 * During a steady stream of user events, the retransmissions have no timer, and follow the next first round instead.
 * All nodes send that round at about the same time. So a node wakes up once for several packets, and waking up costs
 * more CPU time than reading a packet.
 */

import type { Context } from '../context.ts';
import type { FailedMembers } from '../membership/failed-members.ts';
import { Ticker } from '../ticker.ts';
import { FirstGossip } from './first-gossip.ts';
import { gossip, hasBroadcasts, hasOnlyEvents } from './gossip.ts';
import { retransmitUnacknowledged } from './passive-acks.ts';

/** Maximum number of gossip intervals until a node notices that a stream has ended. In `lan`, probes are that frequent. */
const sleepIntervalsMax = 5;
const repairingSleepIntervals = 2;

export class GossipRounds {
  readonly #first = new FirstGossip();
  readonly #ticker = new Ticker({ kind: 'gossip' });
  readonly #failedMembers: FailedMembers;

  constructor(failedMembers: FailedMembers) {
    this.#failedMembers = failedMembers;
  }

  start(ctx: Context): void {
    this.#ticker.start(ctx);
  }

  /** Called after each engine step. Sends the broadcasts that are due, and sets a timer for the others. */
  consider(ctx: Context): void {
    if (!hasWork(ctx) || ctx.roster.size <= 1) return;
    const { quietUntil } = ctx.joinBurst;
    if (ctx.now < quietUntil && ctx.eventBroadcasts.size + ctx.queryBroadcasts.size === 0) {
      return this.#first.wakeBy(ctx, quietUntil);
    }
    const hasSent = this.#first.consider(ctx);
    if (!this.#first.isSteady(ctx) || !hasOnlyEvents(ctx)) {
      if (hasWork(ctx)) this.#ticker.arm(ctx);
      return;
    }
    if (hasSent && this.#ticker.takeDue(ctx)) this.#retransmit(ctx);
    const wakeAt = ctx.now + sleepIntervals(ctx) * ctx.options.gossipIntervalMs;
    if (ctx.deadlines.next > wakeAt) this.#first.wakeBy(ctx, wakeAt);
  }

  fire(ctx: Context, timer: 'gossip' | 'first-gossip'): void {
    if (timer === 'first-gossip') return this.#first.due();
    this.#ticker.fired(ctx);
    this.#retransmit(ctx);
  }

  #retransmit(ctx: Context): void {
    const packets = retransmitUnacknowledged(ctx, this.#first.isSteady(ctx));
    // Those packets replace all but one of the round's packets, unless that would delay more urgent broadcasts.
    const { gossipNodes } = ctx.options;
    const isShortened = packets > 0 && hasOnlyEvents(ctx);
    const receivers = isShortened ? Math.max(1, gossipNodes - packets) : gossipNodes;
    const round = { receivers, isStreaming: this.#first.isStreaming(ctx) };
    gossip(ctx, round, (member) => this.#failedMembers.greet(ctx, member));
  }
}

/** A node that is retransmitting unacknowledged events wakes sooner, because the last events may be missing too. */
function sleepIntervals({ sentEvents, eventBroadcasts }: Context): number {
  const isRepairing = sentEvents.size > 0 && eventBroadcasts.size > eventBroadcasts.unsent;
  return isRepairing ? repairingSleepIntervals : sleepIntervalsMax;
}

function hasWork(ctx: Context): boolean {
  return ctx.sentEvents.size > 0 || hasBroadcasts(ctx);
}
