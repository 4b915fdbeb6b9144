/**
 * Remembers which processes have died in the last seconds, and spreads that news when many die at once.
 *
 * A _verdict_ is the `dead` message about a member. Gossip normally carries it. But after many deaths, most gossip goes
 * to members that are dead too, so a survivor could miss a verdict until its next push/pull. A node therefore also
 * sends all recent verdicts directly to the live members.
 *
 * It does so only if it has itself just seen a process end. Otherwise it would also spread the false verdicts that a
 * rejecting firewall causes.
 */

import { BoundedMap } from '../../utils/bounded-map.ts';
import type { Cause } from '../../model/members/fact.ts';
import type { Dead } from '../../model/messages/message.ts';
import { applyDead } from '../membership/nodes.ts';
import type { DetectionScope } from '../scopes.ts';
import { groupMax, isLivePeer, sendToPeers } from './live-peers.ts';

/** Maximum number of deaths to remember. `group-check.ts` needs the same ones through several checks of a large group. */
const deathsMax = 1_024;

/** For how long a death counts as recent. */
export const recentMs = 10_000;

/** Minimum interval between two sends, so that the verdicts of a burst share their packets. */
const sendEveryMs = 400;

/**
 * How often a node sends the verdicts after a death that it has seen itself. Another node may need that verdict to
 * finish its check of a group, so one lost packet must not matter. After any other death, the node sends them once.
 */
const sendsAsWitness = 3;

interface Death {
  readonly verdict: Dead;
  readonly at: number;
  /** If the member was suspect first, it may only be cut off. Otherwise some node has seen its connection close. */
  readonly wasSuspected: boolean;
}

export class RecentDeaths {
  readonly #deaths = new BoundedMap<string, Death>(deathsMax);
  /** The members whose processes this node has seen end, and whose verdicts are still to come. */
  readonly #seenToEnd = new BoundedMap<string, true>(groupMax);
  #lastSeenEndAt = -Infinity;
  #lastSentAt = -Infinity;
  /** While this is above 0, the timer for the next send is running. */
  #sendsLeft = 0;

  /** Records that this node has itself seen the process of the member `name` end. */
  sawProcessEnd(ctx: DetectionScope, name: string): void {
    this.#seenToEnd.set(name, true);
    this.#lastSeenEndAt = ctx.now;
  }

  hasJustSeenProcessEnd(ctx: DetectionScope): boolean {
    return ctx.now - this.#lastSeenEndAt <= recentMs;
  }

  /** Marks a member as failed whose port has refused this node's connection, and remembers its death. */
  declare(ctx: DetectionScope, verdict: Dead, cause: Cause): void {
    const name = verdict.node;
    const wasSuspected = cause.kind === 'gossip' && ctx.members.get(name)?.status === 'suspect';
    // A suspicion usually means a cut, for which the registry may keep the member's services. But among many deaths, a
    // member also becomes suspect because its witnesses have died too. `wasRefused` tells the registry so.
    const isAmongDeaths = wasSuspected && this.hasJustSeenProcessEnd(ctx);
    applyDead(ctx, verdict, isAmongDeaths ? { ...cause, wasRefused: true } : cause);

    this.#deaths.set(name, { verdict, at: ctx.now, wasSuspected });
    const isWitness = this.#seenToEnd.delete(name);
    if (this.#shouldSpread(ctx, isWitness)) this.#planSends(ctx, isWitness ? sendsAsWitness : 1);
  }

  /** Called by the timer. Sends the recent verdicts, also those of other nodes, which may have died since. */
  due(ctx: DetectionScope): void {
    this.#lastSentAt = ctx.now;
    this.#sendsLeft -= 1;
    if (this.#sendsLeft > 0) this.#armTimer(ctx);
    const latest = this.#recent(ctx).slice(-groupMax);
    const messages = latest.map(({ verdict }) => ctx.codec.encode(verdict));
    sendToPeers(ctx, messages);
  }

  /** The members whose processes this node or another has recently seen end. */
  failedWithoutSuspicion(ctx: DetectionScope): readonly string[] {
    return this.#recent(ctx)
      .filter(({ wasSuspected }) => !wasSuspected)
      .map(({ verdict }) => verdict.node);
  }

  #shouldSpread(ctx: DetectionScope, isWitness: boolean): boolean {
    if (!this.hasJustSeenProcessEnd(ctx)) return false;
    // In a large cluster, hundreds of nodes would each pass on every verdict. So only its own witnesses do.
    if (!isWitness && ctx.census.live > groupMax) return false;
    // Gossip is enough for a single death.
    return this.#recent(ctx).length >= 2;
  }

  /** Makes sure that at least `count` more sends follow. */
  #planSends(ctx: DetectionScope, count: number): void {
    if (this.#sendsLeft === 0) this.#armTimer(ctx);
    this.#sendsLeft = Math.max(this.#sendsLeft, count);
  }

  #armTimer(ctx: DetectionScope): void {
    const delayMs = Math.max(0, this.#lastSentAt + sendEveryMs - ctx.now);
    ctx.arm(delayMs, { kind: 'recent-deaths' });
  }

  /** The recent deaths, without the members that have come back. */
  #recent(ctx: DetectionScope): readonly Death[] {
    return [...this.#deaths.values()].filter(
      ({ verdict, at }) => ctx.now - at <= recentMs && !isLivePeer(ctx, verdict.node),
    );
  }
}
