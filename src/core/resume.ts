/** Resumes from the checkpoint of an engine that died. */

import type { Member } from '../model/member.ts';
import type { Context } from './context.ts';
import { broadcastJoinIntent } from './members.ts';
import { announceSelf } from './nodes.ts';

/**
 * Restores the members of the checkpoint without emitting facts, and announces this node with a
 * higher incarnation. Suspicions start again, because the dead engine's confirmations are lost.
 * @returns whether there was a checkpoint with this node in it
 */
export function resume(ctx: Context): boolean {
  const members = ctx.options.resume?.members ?? [];
  const self = members.find(({ name }) => ctx.isSelf(name));
  if (self === undefined) return false;
  for (const member of members) {
    if (!ctx.isSelf(member.name)) restore(ctx, member);
  }
  // The record also has tags that were set after the first start.
  ctx.tags = self.tags;
  ctx.meta = self.meta;
  restore(ctx, { ...self, nodeState: 'alive', memberState: 'alive', status: 'alive' });
  // The members are new to this engine, which has no tethers yet.
  ctx.liveChanges += 1;
  ctx.hasMerged = members.length > 1;
  if (ctx.options.resume?.isCurrent === true) ctx.earlySync.synced(ctx, 0);
  else {
    announceSelf(ctx, 0, { kind: 'command', command: 'create' });
    broadcastJoinIntent(ctx);
  }
  return true;
}

function restore(ctx: Context, member: Member): void {
  const { name, incarnation } = member;
  ctx.members.set(name, member);
  ctx.count(member, 1);
  if (member.nodeState === 'unknown') return;
  ctx.roster.add(name, ctx.random);
  if (member.nodeState === 'suspect') {
    ctx.suspicions.start(ctx, { node: name, incarnation, from: ctx.options.name });
  }
}
