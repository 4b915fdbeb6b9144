/** Limits on the size of data that this node receives and stores. */

import { userEventBytesHardMax } from '../model/message-bounds.ts';
import type { Context } from './context.ts';
import { gossipBytesMax } from './gossip/gossip.ts';

export const nodeNameLengthMax = 1024;

/** Maximum size of a user event or a query. It is the larger of Serf's limit and a gossip packet's capacity. */
export function broadcastBytesMax(ctx: Context): number {
  return Math.max(userEventBytesHardMax, gossipBytesMax(ctx));
}
