/**
 * Sends the verdicts on dead processes directly to the other members, while many end at once. Most gossip then goes to
 * members that are dead too, so a survivor could miss a verdict until its next push/pull.
 *
 * Only the nodes that have seen a process end do this. So the false verdicts that a firewall causes get no help.
 */

import { BoundedMap } from '../../model/bounded-map.ts';
import type { Cause } from '../../model/fact.ts';
import type { Member } from '../../model/member.ts';
import type { Dead } from '../../model/message.ts';
import { sample } from '../../model/random.ts';
import { intoPackets, sendMessages } from '../gossip/gossip.ts';
import { isLive } from '../membership/census.ts';
import { applyDead } from '../membership/nodes.ts';
import type { DetectionScope } from '../scopes.ts';

/** Maximum number of members that a node checks, asks or tells at once. In a larger cluster, gossip does the rest. */
export const groupMax = 100;

/** Maximum number of recent deaths. The far end of a large group must stay known through several checks. */
const deathsMax = 1_024;

/** For how long a death counts as recent. */
export const recentMs = 10_000;

/** Minimum interval between two transmissions, so that the verdicts of a burst share their packets. */
const sendEveryMs = 400;

/** The check of a group needs the verdict from its far end, so that verdict must not be lost. */
const awaitedTransmits = 3;

interface Death {
  readonly dead: Dead;
  readonly at: number;
  /** A verdict that follows a suspicion may be the result of a cut. Any other follows a closed connection. */
  readonly wasSuspected: boolean;
}

export class RecentDeaths {
  readonly #deaths = new BoundedMap<string, Death>(deathsMax);
  /** The members that this node has seen end, and whose verdicts are still to come. */
  readonly #awaitingVerdict = new BoundedMap<string, true>(groupMax);
  #lastSawEndAt = -Infinity;
  #sentAt = -Infinity;
  #transmitsLeft = 0;

  /** Records that this node has itself seen a process end. */
  sawEnd(ctx: DetectionScope, name: string): void {
    this.#awaitingVerdict.set(name, true);
    this.#lastSawEndAt = ctx.now;
  }

  hasJustSeenEnd(ctx: DetectionScope): boolean {
    return ctx.now - this.#lastSawEndAt <= recentMs;
  }

  /** Applies the verdict on a member whose port has refused this node's connection. */
  declare(ctx: DetectionScope, dead: Dead, cause: Cause): void {
    // A member whose witnesses die too becomes suspect first. The registry must not mistake that for a cut.
    const wasSuspected =
      cause.kind === 'gossip' && ctx.members.get(dead.node)?.status === 'suspect';
    applyDead(
      ctx,
      dead,
      wasSuspected && this.hasJustSeenEnd(ctx) ? { ...cause, wasRefused: true } : cause,
    );
    const wasAwaited = this.#awaitingVerdict.delete(dead.node);
    this.#deaths.set(dead.node, { dead, at: ctx.now, wasSuspected });
    if (!this.hasJustSeenEnd(ctx)) return;
    // In a large cluster, hundreds of witnesses would each pass on every verdict.
    if (!wasAwaited && ctx.census.live > groupMax) return;
    if (this.#recent(ctx).length < 2) return;
    if (this.#transmitsLeft === 0) this.#arm(ctx);
    this.#transmitsLeft = Math.max(this.#transmitsLeft, wasAwaited ? awaitedTransmits : 1);
  }

  /** Called by the timer. It sends other nodes' verdicts too, because their authors may have died since. */
  due(ctx: DetectionScope): void {
    this.#sentAt = ctx.now;
    this.#transmitsLeft -= 1;
    if (this.#transmitsLeft > 0) this.#arm(ctx);
    const verdicts = this.#recent(ctx)
      .slice(-groupMax)
      .map(({ dead }) => ctx.codec.encode(dead));
    sendToPeers(ctx, verdicts);
  }

  /** The members that this node or another has recently seen end. */
  failedWithoutSuspicion(ctx: DetectionScope): readonly string[] {
    return this.#recent(ctx).flatMap(({ dead, wasSuspected }) => (wasSuspected ? [] : [dead.node]));
  }

  #arm(ctx: DetectionScope): void {
    ctx.arm(Math.max(0, this.#sentAt + sendEveryMs - ctx.now), { kind: 'recent-deaths' });
  }

  #recent(ctx: DetectionScope): readonly Death[] {
    return [...this.#deaths.values()].filter(
      ({ dead, at }) => ctx.now - at <= recentMs && !isLivePeer(ctx, dead.node),
    );
  }
}

/** Sends messages to all live peers, or to a sample in a large cluster. Returns the receivers. */
export function sendToPeers(
  ctx: DetectionScope,
  messages: readonly Uint8Array[],
  except: ReadonlySet<string> = new Set(),
): readonly Member[] {
  const isWanted = (name: string): boolean => isLivePeer(ctx, name) && !except.has(name);
  const names = sample(ctx.roster.names, groupMax, ctx.random, isWanted);
  const peers = names.map((name) => ctx.members.get(name) as Member);
  for (const parts of intoPackets(ctx, messages)) {
    for (const peer of peers) sendMessages(ctx, peer, parts);
  }
  return peers;
}

export function isLivePeer(ctx: DetectionScope, name: string): boolean {
  return !ctx.isSelf(name) && isLive(ctx.members.get(name));
}
