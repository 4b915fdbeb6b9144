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

/** For how long a death counts as recent. */
export const recentMs = 10_000;

/** Gossip is enough for fewer recent deaths than this number, or than this share of the live members. */
const many = { count: 3, share: 0.05 } as const;

/** Minimum interval between two transmissions, so that the verdicts of a burst share their packets. */
const sendEveryMs = 400;

export class RecentDeaths {
  readonly #deaths = new BoundedMap<string, { readonly dead: Dead; readonly at: number }>(groupMax);
  #witnessedAt = -Infinity;
  #sentAt = -Infinity;
  #isArmed = false;

  /** Records that this node has itself seen a process end. */
  witnessed(ctx: DetectionScope): void {
    this.#witnessedAt = ctx.now;
  }

  isWitness(ctx: DetectionScope): boolean {
    return ctx.now - this.#witnessedAt <= recentMs;
  }

  /** Applies the verdict on a member whose port has refused this node's connection. */
  declare(ctx: DetectionScope, dead: Dead, cause: Cause): void {
    // A member whose witnesses die too becomes suspect first. The registry must not mistake that for a cut.
    const isSuspect = cause.kind === 'gossip' && ctx.members.get(dead.node)?.status === 'suspect';
    applyDead(ctx, dead, isSuspect && this.isWitness(ctx) ? { ...cause, wasRefused: true } : cause);
    this.#deaths.set(dead.node, { dead, at: ctx.now });
    if (this.#isArmed || !this.isWitness(ctx)) return;
    if (this.#verdicts(ctx).length < Math.max(many.count, many.share * ctx.census.live)) return;
    this.#isArmed = true;
    ctx.arm(Math.max(0, this.#sentAt + sendEveryMs - ctx.now), { kind: 'recent-deaths' });
  }

  /** Called by the timer. It sends other nodes' verdicts too, because their authors may have died since. */
  due(ctx: DetectionScope): void {
    this.#isArmed = false;
    this.#sentAt = ctx.now;
    const verdicts = this.#verdicts(ctx).map((dead) => ctx.codec.encode(dead));
    sendToPeers(ctx, verdicts);
  }

  #verdicts(ctx: DetectionScope): readonly Dead[] {
    return [...this.#deaths.values()]
      .filter(({ dead, at }) => ctx.now - at <= recentMs && !isLivePeer(ctx, dead.node))
      .map(({ dead }) => dead);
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
