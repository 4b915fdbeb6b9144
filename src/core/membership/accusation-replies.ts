/** Answers the `suspect` and `dead` messages of a packet with newer `alive` messages, all in one reply. */

import type { Address } from '../../model/addresses/address.ts';
import { formatAddress } from '../../model/addresses/address.ts';
import type { Dead, Suspect } from '../../model/messages/message.ts';
import type { SwimScope } from '../scopes.ts';
import { sendInPackets } from '../gossip/gossip.ts';
import { aliveOf } from './nodes.ts';

/** Maximum number of names in the table of the rate limit. */
const staleNamesMax = 1024;

export class AccusationReplies {
  readonly #answeredAt = new Map<string, number>();
  readonly #replies: Uint8Array[] = [];

  /** The sender gets a refutation directly, because it might be the only member that this node can reach. */
  addRefutation(ctx: SwimScope): void {
    this.#replies.push(ctx.codec.encode(aliveOf(ctx, ctx.self)));
  }

  /** Without this answer, the sender of an outdated accusation would stay out of date until its next push/pull. */
  addIfStale(ctx: SwimScope, accusation: Suspect | Dead, from: Address): void {
    const member = ctx.members.get(accusation.node);
    if (member?.nodeState !== 'alive' || accusation.incarnation >= member.incarnation) return;
    if (ctx.isSelf(member.name) && ctx.flapDamping.isSuppressed) return;
    // Rate limit: one reply per gossip interval for each accused member. If the accused member is this node, the limit
    // applies to each sender separately.
    const about = ctx.isSelf(member.name) ? formatAddress(from) : member.name;
    const last = this.#answeredAt.get(about) ?? -Infinity;
    if (ctx.now - last < ctx.options.gossipIntervalMs) return;
    if (this.#answeredAt.size >= staleNamesMax) this.#answeredAt.clear();
    this.#answeredAt.set(about, ctx.now);
    this.#replies.push(ctx.codec.encode(aliveOf(ctx, member)));
  }

  send(ctx: SwimScope, to: Address): void {
    if (this.#replies.length > 0) sendInPackets(ctx, to, this.#replies.splice(0));
  }
}
