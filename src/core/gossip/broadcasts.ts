/** The four gossip queues of a node, in the order of their priority. */

import type { Codec } from '../codec.ts';
import { BroadcastQueue } from './broadcast-queue.ts';

export class Broadcasts {
  readonly nodes: BroadcastQueue;
  readonly intents: BroadcastQueue;
  readonly queries: BroadcastQueue;
  readonly events: BroadcastQueue;

  constructor(sizeMax: number, codec: Codec, onOverflow: () => void) {
    const wrap = codec.userMessage;
    this.nodes = new BroadcastQueue(sizeMax, undefined, onOverflow);
    this.intents = new BroadcastQueue(sizeMax, wrap, onOverflow);
    this.queries = new BroadcastQueue(sizeMax, wrap, onOverflow);
    this.events = new BroadcastQueue(sizeMax, wrap, onOverflow);
  }

  get size(): number {
    return this.nodes.size + this.intents.size + this.queries.size + this.events.size;
  }

  /** Number of broadcasts that were never sent. */
  get unsent(): number {
    return this.nodes.unsent + this.intents.unsent + this.queries.unsent + this.events.unsent;
  }
}
