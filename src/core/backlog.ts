/**
 * Shortens the gossip after a mass join, which would otherwise fill all packets for minutes. If the random partner of a
 * push/pull knows of a join, most nodes probably do. So a node with a backlog stops repeating that join. The remaining
 * nodes learn of it by an extra push/pull ({@link ./final-sync.ts}).
 */

import { nodeStateNumbers } from '../model/member.ts';
import type { NodeEntry, Uint64 } from '../model/message.ts';
import type { BroadcastQueue } from './broadcast-queue.ts';
import type { Context } from './context.ts';
import { smallClusterNodes } from './final-sync.ts';

/**
 * Stops repeating the alive messages that the partner knows. Call this before the merge. Suspect and dead messages stay
 * queued, because a push/pull cannot replace them.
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
  // The other nodes stop repeating too. So only a push/pull can bring the joins that both this node and its partner
  // have missed.
  if (ctx.nodeBroadcasts.size < size) ctx.finalSync.require();
}

/** The key includes the time, so that a later intent does not replace an earlier one. */
export function joinKey(name: string, time: Uint64): string {
  return `${time} ${name}`;
}

export function retireKnownJoins(ctx: Context, statusTimes: ReadonlyMap<string, Uint64>): void {
  if (!hasBacklog(ctx, ctx.intentBroadcasts)) return;
  for (const [name, time] of statusTimes) ctx.intentBroadcasts.retire(joinKey(name, time));
}

/**
 * Tells a starting fleet from a healed partition, in which the other nodes still need the gossip. In both cases this
 * node sees the cluster grow, but after a partition it has had to refute its own death.
 */
function isInStartingFleet(ctx: Context): boolean {
  return ctx.refutations === 0 && ctx.earlySync.isGrowing(ctx);
}

function hasBacklog(ctx: Context, queue: BroadcastQueue): boolean {
  // A node without push/pulls of its own relies on gossip alone.
  if (ctx.options.pushPullIntervalMs === 0) return false;
  return ctx.roster.size > smallClusterNodes && queue.size > smallClusterNodes;
}
