/**
 * Stops gossiping about a join when most nodes already know about it. If many nodes join at once, the gossip about
 * their joins would fill all packets for minutes. So a node with a long gossip queue stops sending the joins that its
 * push/pull partner already knows. The partner is chosen at random, so most nodes probably know those joins too. The
 * remaining nodes learn about the joins from an extra push/pull ({@link ../joining/final-sync.ts}).
 */

import { nodeStateNumbers } from '../../model/members/member.ts';
import type { NodeEntry, Uint64 } from '../../model/messages/message.ts';
import type { BroadcastQueue } from './broadcast-queue.ts';
import type { GossipScope, Reads } from '../scopes.ts';
import { smallClusterNodes } from '../joining/final-sync.ts';

type Scope = GossipScope & Reads<'earlySync' | 'finalSync' | 'refutations'>;

/**
 * Stops retransmitting an alive message if the push/pull partner already has the same information. Call this before
 * merging the partner's state. Suspect and dead messages stay queued, because they must spread by gossip.
 */
export function retireKnownAlives(ctx: Scope, nodes: readonly NodeEntry[]): void {
  if (!isInStartingFleet(ctx) || !hasBacklog(ctx, ctx.broadcasts.nodes)) return;
  const { size } = ctx.broadcasts.nodes;
  for (const { name, state, incarnation } of nodes) {
    if (state !== nodeStateNumbers.alive || !ctx.broadcasts.nodes.has(name) || ctx.isSelf(name))
      continue;
    const member = ctx.members.get(name);
    if (member?.nodeState === 'alive' && member.incarnation === incarnation)
      ctx.broadcasts.nodes.retire(name);
  }
  // This node has dropped some retransmissions, and other nodes probably do the same. So this node might miss some
  // joins. An extra push/pull finds those joins.
  if (ctx.broadcasts.nodes.size < size) ctx.finalSync.require();
}

/** Returns the gossip queue key of a join intent. The key includes the time, so a later intent gets its own entry. */
export function joinKey(name: string, time: Uint64): string {
  return `${time} ${name}`;
}

export function retireKnownJoins(ctx: Scope, statusTimes: ReadonlyMap<string, Uint64>): void {
  if (!hasBacklog(ctx, ctx.broadcasts.intents)) return;
  for (const [name, time] of statusTimes) ctx.broadcasts.intents.retire(joinKey(name, time));
}

/**
 * Whether the cluster is growing because it is starting up. A cluster also grows when a partition heals, but then the
 * gossip about joins must continue. This node assumes a partition if it has ever refuted a message about itself,
 * because partitions cause false suspicions.
 */
function isInStartingFleet(ctx: Scope): boolean {
  return ctx.refutations === 0 && ctx.earlySync.isGrowing(ctx);
}

function hasBacklog(ctx: Scope, queue: BroadcastQueue): boolean {
  // If push/pulls are turned off, only gossip spreads the joins. So every retransmission is needed.
  if (ctx.options.pushPullIntervalMs === 0) return false;
  return ctx.roster.size > smallClusterNodes && queue.size > smallClusterNodes;
}
