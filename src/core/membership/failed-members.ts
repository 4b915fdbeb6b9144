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

/** Minimum size of the group of recently failed members. `reconnect` gives that group its own attempt. */
const recentMin = 3;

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
   * Tries to reconnect to failed members by a push/pull. Recently failed members are the most likely to be alive, so
   * their group gets its own attempt. Otherwise most attempts would go to the dead members of earlier deployments.
   */
  reconnect(ctx: Context): void {
    ctx.arm(ctx.options.reconnectIntervalMs, { kind: 'reconnect' });
    if (ctx.failedMembers === 0) return;
    const failed = [...ctx.members.values()]
      .filter(({ memberState }) => memberState === 'failed')
      .sort((a, b) => (b.goneSince ?? 0) - (a.goneSince ?? 0));
    const alive = Math.max(1, ctx.knownMembers - failed.length - ctx.leftMembers);
    const recent = Math.max(recentMin, alive);
    for (const group of [failed.slice(0, recent), failed.slice(recent)]) tryOne(ctx, group, alive);
  }
}

/**
 * Tries to reconnect to a random member of `failed`. Members near the start of the list are more likely to be chosen.
 * Every live node runs this function, so each node skips some attempts at random. The whole cluster then makes about
 * one attempt per failed member in each interval.
 */
function tryOne(ctx: Context, failed: readonly Member[], alive: number): void {
  if (failed.length === 0 || ctx.random() > failed.length / alive) return;
  const member = failed[Math.floor((failed.length + 1) ** ctx.random()) - 1];
  if (member === undefined) return;
  const { name } = member;
  ctx.note('info', 'trying to reconnect to a failed member', { member: name });
  startPushPullByName(ctx, { name, ...addressOf(member) }, { kind: 'reconnect', name });
}
