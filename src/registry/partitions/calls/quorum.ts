/** Decides which replies to a write or a read make a quorum. */

import type { GroupVersion } from './tickets.ts';

export interface Reply {
  /** As a ticket names it. */
  readonly node: string;
  /** The nodes that the ticket has listed. The holder's `quorum` speaks only of those. */
  readonly asked: readonly string[];
  readonly quorum: number;
  /** The group in which a write was stored. Reads have none. */
  readonly storedIn?: GroupVersion | undefined;
}

/** The replies that meet each other's demands. To leave one out is as safe as if the network had lost it. */
export function quorumAmong<R extends Reply>(replies: readonly R[]): readonly R[] {
  const isMet = (reply: R): boolean => {
    const counting = replies.filter(
      (other) => reply.asked.includes(other.node) && !isOlder(other, reply),
    );
    return countNodes(counting) >= reply.quorum;
  };
  const met = replies.filter(isMet);
  return met.length === replies.length ? met : quorumAmong(met);
}

/** During a move, two instances on one node can hold the same partition. They count once. */
export function countNodes(replies: readonly Reply[]): number {
  return new Set(replies.map(({ node }) => node)).size;
}

/** A copy can be lost and made anew between two epochs. So its reply from before does not count for the later group. */
export function isOlder({ storedIn: a }: Reply, { storedIn: b }: Reply): boolean {
  if (a === undefined || b === undefined || a.cluster !== b.cluster) return false;
  return a.era === b.era ? a.epoch < b.epoch : a.era < b.era;
}
