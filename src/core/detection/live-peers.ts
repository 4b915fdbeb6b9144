/** Tells which members are live, and sends them the news that cannot wait for gossip. */

import { sameAddress } from '../../model/addresses/address.ts';
import type { Member } from '../../model/members/member.ts';
import { sample } from '../../utils/random.ts';
import { intoPackets, sendMessages } from '../gossip/gossip.ts';
import { isAliveOrSuspect } from '../membership/census.ts';
import type { DetectionScope } from '../scopes.ts';

/** Maximum number of members that a node checks, asks or tells at once. In a larger cluster, gossip does the rest. */
export const groupMax = 100;

/** Sends messages to all live peers, or to a sample in a large cluster. Returns the receivers. */
export function sendToPeers(
  ctx: DetectionScope,
  messages: readonly Uint8Array[],
  except: ReadonlySet<string> = new Set(),
): readonly Member[] {
  const isWanted = (name: string): boolean => isLivePeer(ctx, name) && !except.has(name);
  const names = sample(ctx.roster.names, groupMax, ctx.random, isWanted);
  const peers = names.map((name) => ctx.members.get(name) as Member);
  for (const parts of intoPackets(ctx, messages)) {
    for (const peer of peers) sendMessages(ctx, peer, parts);
  }
  return peers;
}

export function isLivePeer(ctx: DetectionScope, name: string): boolean {
  return !ctx.isSelf(name) && isAliveOrSuspect(ctx.members.get(name));
}

/** Whether a member has neither gone, moved nor sent an alive message since `before` was read. */
export function isUnchanged(ctx: DetectionScope, before: Member): boolean {
  const now = ctx.members.get(before.name);
  return (
    now?.incarnation === before.incarnation && isAliveOrSuspect(now) && sameAddress(now, before)
  );
}
