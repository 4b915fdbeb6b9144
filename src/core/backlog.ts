/**
 * Stops gossiping about joins that most nodes already know. After a mass join, that gossip would fill all packets for
 * minutes. If a random push/pull partner knows of a join, most nodes probably do too. So a node with a long gossip
 * queue stops retransmitting that join. An extra push/pull informs the remaining nodes ({@link ./final-sync.ts}).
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
  // Other nodes stop retransmitting too, so this node may miss some joins. An extra push/pull fetches them.
  if (ctx.nodeBroadcasts.size < size) ctx.finalSync.require();
}

/** A join intent's key in the gossip queue. The key includes the time, so that a later intent is queued separately. */
export function joinKey(name: string, time: Uint64): string {
  return `${time} ${name}`;
}

export function retireKnownJoins(ctx: Context, statusTimes: ReadonlyMap<string, Uint64>): void {
  if (!hasBacklog(ctx, ctx.intentBroadcasts)) return;
  for (const [name, time] of statusTimes) ctx.intentBroadcasts.retire(joinKey(name, time));
}

/**
 * Whether the cluster is growing because it is starting, and not because a partition is healing. After a partition,
 * other nodes still need the gossip. The sign of a partition is that this node has had to refute its own death.
 */
function isInStartingFleet(ctx: Context): boolean {
  return ctx.refutations === 0 && ctx.earlySync.isGrowing(ctx);
}

function hasBacklog(ctx: Context, queue: BroadcastQueue): boolean {
  // If push/pull is turned off, this node relies on gossip alone.
  if (ctx.options.pushPullIntervalMs === 0) return false;
  return ctx.roster.size > smallClusterNodes && queue.size > smallClusterNodes;
}
