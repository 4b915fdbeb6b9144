/** Size limits for received data that this node stores. Each limit is larger than a packet of the usual size. */

import { userEventBytesHardMax } from '../model/message-bounds.ts';
import type { Context } from './context.ts';
import { gossipBytesMax } from './gossip.ts';

/** Maximum number of characters in a node's name. */
export const nodeNameLengthMax = 1024;

/** Maximum size of an event or a query. It is the larger of Serf's limit and the room in one gossip packet. */
export function broadcastBytesMax(ctx: Context): number {
  return Math.max(userEventBytesHardMax, gossipBytesMax(ctx));
}
