/**
 * Reconnects to failed members, in order to heal partitions. A node of another cluster might have taken over a failed
 * member's address. So this node first pings the member by name, and sends data only after an ack.
 */

import type { Member } from '../../model/member.ts';
import type { Context } from '../context.ts';
import { gossipTo, sendParts } from '../gossip/gossip.ts';
import { addressOf, pingFor } from '../detection/prober.ts';
import { startPushPullByName } from '../joining/push-pull.ts';

/** Maximum number of pending pings to failed members. Above this limit, the oldest ping is forgotten. */
const greetingsMax = 64;

export class FailedMembers {
  /** The names of the failed members that were pinged, keyed by the ping's sequence number. */
  readonly #greeted = new Map<number, string>();

  /** Pings a recently failed member. The member gets gossip only if it answers. */
  greet(ctx: Context, member: Member): void {
    const sequence = ctx.nextSequence();
    const [oldest] = this.#greeted.keys();
    if (oldest !== undefined && this.#greeted.size >= greetingsMax) this.#greeted.delete(oldest);
    this.#greeted.set(sequence, member.name);
    sendParts(ctx, member, [ctx.codec.encode(pingFor(ctx, member, sequence))], false);
  }

  /** Sends gossip to a failed member that has answered a ping. The member thus learns that it was declared failed. */
  acknowledged(ctx: Context, sequence: number): void {
    const name = this.#greeted.get(sequence);
    if (name === undefined) return;
    this.#greeted.delete(sequence);
    const member = ctx.members.get(name);
    if (member !== undefined) gossipTo(ctx, member);
  }

  /**
   * Tries to reconnect to a random failed member by a push/pull. Every live node does so, and skips some attempts at
   * random. The whole cluster then makes about one attempt per failed member in each interval.
   */
  reconnect(ctx: Context): void {
    ctx.arm(ctx.options.reconnectIntervalMs, { kind: 'reconnect' });
    const alive = Math.max(1, ctx.knownMembers - ctx.failedMembers - ctx.leftMembers);
    if (ctx.failedMembers === 0 || ctx.random() > ctx.failedMembers / alive) return;
    const failed = [...ctx.members.values()]
      .filter(({ memberState }) => memberState === 'failed')
      .sort((a, b) => (b.goneSince ?? 0) - (a.goneSince ?? 0));
    // Recent failures are preferred. Otherwise most attempts would go to the dead members of earlier deployments.
    const member = failed[Math.floor((failed.length + 1) ** ctx.random()) - 1];
    if (member === undefined) return;
    const [{ name }, to] = [member, addressOf(member)];
    ctx.note('info', 'trying to reconnect to a failed member', { member: name });
    startPushPullByName(ctx, { name, ...to }, { kind: 'reconnect', name, to });
  }
}
