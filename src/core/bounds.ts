/** Size limits for received data that is kept. Each limit is larger than a packet of the usual size. */

import { userEventBytesHardMax } from '../model/message-bounds.ts';
import type { Context } from './context.ts';
import { gossipBytesMax } from './gossip.ts';

/** Characters of a node's name. */
export const nodeNameLengthMax = 1024;

/**
 * Maximum bytes of an event or a query: Serf's limit, or what fits into this cluster's packets if
 * that is more.
 */
export function broadcastBytesMax(ctx: Context): number {
  return Math.max(userEventBytesHardMax, gossipBytesMax(ctx));
}
