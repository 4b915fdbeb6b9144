/** Restarts a crashed engine from a checkpoint. The checkpoint holds the members and the clocks. */

import type { Member } from '../model/members/member.ts';
import type { EngineScope, Writes } from './scopes.ts';
import { broadcastJoinIntent } from './membership/members.ts';
import { announceSelf } from './membership/nodes.ts';

/**
 * Restores the members from the checkpoint without reporting them as changes. Then announces this node with a higher
 * incarnation. Suspicion timeouts start again, because the crashed engine's confirmations are lost.
 * @returns whether there was a checkpoint that includes this node
 */
export function resume(ctx: EngineScope & Writes<'hasMerged' | 'meta' | 'tags'>): boolean {
  const members = ctx.options.resume?.members ?? [];
  const self = members.find(({ name }) => ctx.isSelf(name));
  if (self === undefined) return false;
  for (const member of members) {
    if (!ctx.isSelf(member.name)) restore(ctx, member);
  }
  // Uses the tags from the checkpoint. The tags in the options are outdated if `set-tags` has run.
  ctx.tags = self.tags;
  ctx.meta = self.meta;
  restore(ctx, { ...self, nodeState: 'alive', memberState: 'alive', status: 'alive' });
  ctx.census.restore(ctx.members.values());
  ctx.hasMerged = members.length > 1;
  if (ctx.options.resume?.isCurrent === true) ctx.earlySync.synced(ctx, 0);
  else {
    announceSelf(ctx, 0, { kind: 'command', command: 'create' });
    broadcastJoinIntent(ctx);
  }
  return true;
}

function restore(ctx: EngineScope, member: Member): void {
  const { name, incarnation } = member;
  ctx.members.set(name, member);
  if (member.nodeState === 'unknown') return;
  ctx.roster.add(name, ctx.random);
  if (member.nodeState === 'suspect') {
    ctx.suspicions.start(ctx, { node: name, incarnation, from: ctx.options.name });
  }
}
