/** Decides when broadcasts are sent. First rounds go out at once, and retransmissions once per gossip interval. */

import type { GossipScope, PingScope } from '../scopes.ts';
import { greetFailed } from '../membership/failed-members.ts';
import { Ticker } from '../ticker.ts';
import { FirstGossip } from './first-gossip.ts';
import { gossip, hasBroadcasts, hasOnlyEvents } from './gossip.ts';
import { retransmitUnacknowledged } from './passive-acks.ts';

type Scope = GossipScope & PingScope;

export class GossipRounds {
  readonly #first = new FirstGossip();
  readonly #ticker = new Ticker({ kind: 'gossip' });

  start(ctx: Scope): void {
    this.#ticker.start(ctx);
  }

  /** Called after each engine step. Sends the broadcasts that are due, and sets a timer for the others. */
  consider(ctx: Scope): void {
    if (!hasWork(ctx) || ctx.roster.size <= 1) return;
    this.#first.consider(ctx);
    if (hasWork(ctx)) this.#ticker.arm(ctx);
  }

  eventReceived(): void {
    this.#first.eventReceived();
  }

  fire(ctx: Scope, timer: 'gossip' | 'first-gossip'): void {
    if (timer === 'first-gossip') return this.#first.due();
    this.#ticker.fired(ctx);
    this.#retransmit(ctx);
  }

  #retransmit(ctx: Scope): void {
    const packets = retransmitUnacknowledged(ctx, this.#first.isSteady(ctx));
    // Those packets replace all but one of the round's packets, unless that would delay more urgent broadcasts.
    const { gossipNodes } = ctx.options;
    const isShortened = packets > 0 && hasOnlyEvents(ctx);
    const receivers = isShortened ? Math.max(1, gossipNodes - packets) : gossipNodes;
    const round = { receivers, isStreaming: this.#first.isStreaming(ctx) };
    gossip(ctx, round, (member) => greetFailed(ctx, member));
  }
}

function hasWork(ctx: Scope): boolean {
  return ctx.sentEvents.size > 0 || hasBroadcasts(ctx);
}
