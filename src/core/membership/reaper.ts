/** Removes members from Serf's list after they have been gone for a long time. */

import type { Member } from '../../model/members/member.ts';
import type { SerfScope } from '../scopes.ts';
import { isAliveOrSuspect } from './census.ts';
import { sendParts } from '../gossip/gossip.ts';
import { reapMember } from './members.ts';

/** Removes old intents, and the records of members that failed or left long ago. */
export function reap(ctx: SerfScope): void {
  const { options, now } = ctx;
  ctx.arm(options.reapIntervalMs, { kind: 'reap' });
  for (const member of ctx.members.values()) {
    const goneForMs = now - (member.goneSince ?? now);
    if (member.memberState === 'leaving' && isAliveOrSuspect(member))
      askWhetherLeaving(ctx, member);
    const keepMs = ctx.keepGoneMs.get(member.name);
    const failedMs = keepMs ?? options.reconnectTimeoutMs;
    const leftMs = keepMs ?? options.tombstoneTimeoutMs;
    if (member.memberState === 'failed' && goneForMs > failedMs) {
      reapMember(ctx, member.name, 'failed-timeout', failedMs);
    } else if (member.memberState === 'left' && goneForMs > leftMs) {
      reapMember(ctx, member.name, 'tombstone-timeout', leftMs);
    }
  }
  ctx.recentIntents.purge(now - options.recentIntentTimeoutMs);
}

/**
 * Sends a leave intent to a member that is listed as `leaving` but is still up. Another node might have run
 * `forceLeave` without the member's knowledge. In that case the member refutes the intent, and is listed as `alive`
 * again. A member that is really leaving ignores the intent.
 */
function askWhetherLeaving(ctx: SerfScope, member: Member): void {
  const { name: node, statusTime: time } = member;
  if (ctx.isSelf(node)) return;
  const intent = { kind: 'leave-intent', node, time, prune: false } as const;
  sendParts(ctx, member, [ctx.codec.userMessage(ctx.codec.encodeSerf(intent))], false);
}
