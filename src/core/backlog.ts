/**
 * Stops gossiping about joins that most nodes already know. After a mass join, that gossip would fill all packets for
 * minutes. A join counts as well known if a random push/pull partner knows it. Only a node with a long gossip queue
 * drops such joins. An extra push/pull informs the remaining nodes ({@link ./final-sync.ts}).
 */

import { nodeStateNumbers } from '../model/member.ts';
import type { NodeEntry, Uint64 } from '../model/message.ts';
import type { BroadcastQueue } from './broadcast-queue.ts';
import type { Context } from './context.ts';
import { smallClusterNodes } from './final-sync.ts';

/**
 * Stops retransmitting the alive messages that the push/pull partner already knows. Call this before merging the
 * partner's state. Suspect and dead messages stay queued, because they must spread by gossip.
 */
export function retireKnownAlives(ctx: Context, nodes: readonly NodeEntry[]): void {
  if (!isInStartingFleet(ctx) || !hasBacklog(ctx, ctx.nodeBroadcasts)) return;
  const { size } = ctx.nodeBroadcasts;
  for (const { name, state, incarnation } of nodes) {
    if (state !== nodeStateNumbers.alive || !ctx.nodeBroadcasts.has(name) || ctx.isSelf(name))
      continue;
    const member = ctx.members.get(name);
    if (member?.nodeState === 'alive' && member.incarnation === incarnation)
      ctx.nodeBroadcasts.retire(name);
  }
  // Other nodes drop their retransmissions too, so this node may miss some joins. An extra push/pull finds them.
  if (ctx.nodeBroadcasts.size < size) ctx.finalSync.require();
}

/** Returns the gossip queue key of a join intent. The key includes the time, so a later intent gets its own entry. */
export function joinKey(name: string, time: Uint64): string {
  return `${time} ${name}`;
}

export function retireKnownJoins(ctx: Context, statusTimes: ReadonlyMap<string, Uint64>): void {
  if (!hasBacklog(ctx, ctx.intentBroadcasts)) return;
  for (const [name, time] of statusTimes) ctx.intentBroadcasts.retire(joinKey(name, time));
}

/**
 * Whether the cluster is growing because it is starting up. A cluster also grows when a partition heals, but then the
 * gossip is still needed. This node assumes a partition if it has ever had to refute a message about itself.
 */
function isInStartingFleet(ctx: Context): boolean {
  return ctx.refutations === 0 && ctx.earlySync.isGrowing(ctx);
}

function hasBacklog(ctx: Context, queue: BroadcastQueue): boolean {
  // If push/pull is turned off, this node relies on gossip alone.
  if (ctx.options.pushPullIntervalMs === 0) return false;
  return ctx.roster.size > smallClusterNodes && queue.size > smallClusterNodes;
}
