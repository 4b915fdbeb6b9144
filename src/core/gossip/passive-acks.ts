/**
 * Retransmits the user events of a steady stream only where they might be missing (docs/internals/adr/0013).
 *
 * A node's predecessors are the nodes that send their first rounds to it. Each copy that a predecessor forwards is a
 * passive acknowledgement: it proves that the predecessor has the event. The ring connects all nodes. So if some nodes
 * lack an event, at least one of them is the predecessor of a node that has it, and that node notices.
 */

import type { Address } from '../../model/addresses/address.ts';
import { unmapIp } from '../../model/addresses/address.ts';
import type { Member } from '../../model/members/member.ts';
import { shuffle } from '../../utils/random.ts';
import type { GossipScope } from '../scopes.ts';
import { retransmitLimit } from '../scaling.ts';
import { intoPackets, sendMessages } from './gossip.ts';
import { neighboursOf, rebuiltAtOnceMax } from './ring.ts';
import type { SentEvent } from './sent-events.ts';

/** Queues a new event. In a stream, the event waits for acknowledgements after its first round. */
export function broadcastEvent(
  ctx: GossipScope,
  encoded: Uint8Array,
  senders: readonly Address[],
): void {
  const { broadcasts, sentEvents } = ctx;
  if (!sentEvents.isWatching(ctx.now) || !isApplicable(ctx)) return broadcasts.events.add(encoded);
  broadcasts.events.addForOneRound(encoded, (message, transmits) => {
    sentEvents.add({ message, senders, sentAt: ctx.now, isSecondTry: false, transmits });
  });
}

/**
 * Sends each event to the predecessors that have not acknowledged it within a gossip interval. The events then
 * return to the gossip queue for their remaining transmissions. In a steady stream, acknowledged events do not.
 * @returns the number of packets that were sent, at most `gossipNodes`
 */
export function retransmitUnacknowledged(ctx: GossipScope, isSteady: boolean): number {
  const due = ctx.sentEvents.takeSentBy(ctx.now - ctx.options.gossipIntervalMs);
  if (due.length === 0) return 0;
  const predecessors = predecessorsOf(ctx);
  const isMissed = (event: SentEvent): boolean => predecessors.some((one) => lacks(one, event));
  const toRepeat = isSteady && predecessors.length > 0 ? due.filter(isMissed) : due;
  if (toRepeat.length === 0) return 0;
  const packets = sendToLacking(ctx, toRepeat, predecessors);
  for (const event of toRepeat) requeue(ctx, event, predecessors);
  return packets;
}

/**
 * A single silent predecessor probably loses packets, so it gets a second try. If several are silent, the fault is
 * wider, and random targets help more.
 */
function requeue(ctx: GossipScope, event: SentEvent, predecessors: readonly Member[]): void {
  if (event.transmits >= transmitsMax(ctx)) return;
  if (event.isSecondTry || predecessors.filter((one) => lacks(one, event)).length !== 1) {
    return ctx.broadcasts.events.putBack(event.message, event.transmits);
  }
  ctx.sentEvents.add({ ...event, sentAt: ctx.now, isSecondTry: true });
}

/**
 * The ring of a large cluster can lack the newest members, and a fan-out of one does not connect the ring. A node that
 * is configured to send only first rounds does not retransmit at all.
 */
function isApplicable(ctx: GossipScope): boolean {
  const { gossipNodes } = ctx.options;
  return ctx.census.live <= rebuiltAtOnceMax && gossipNodes > 1 && transmitsMax(ctx) > gossipNodes;
}

function transmitsMax(ctx: GossipScope): number {
  return retransmitLimit(ctx.options.retransmitMult, ctx.roster.size);
}

/** Returns no members if the membership has changed so much that acknowledgements prove nothing. */
function predecessorsOf(ctx: GossipScope): readonly Member[] {
  const { name, gossipNodes } = ctx.options;
  const neighbours = neighboursOf(name, ctx.ring ?? [], gossipNodes);
  if (neighbours === undefined || !isApplicable(ctx)) return [];
  return neighbours.predecessors.map((other) => ctx.members.get(other) as Member);
}

function lacks(member: Member, { senders }: SentEvent): boolean {
  return !senders.some(({ ip, port }) => port === member.port && ip === unmapIp(member.ip));
}

function sendToLacking(
  ctx: GossipScope,
  events: readonly SentEvent[],
  members: readonly Member[],
): number {
  const byMessage = new Map(events.map((event) => [event.message, event]));
  const wanted = members.flatMap((member) => {
    const messages = events.filter((event) => lacks(member, event)).map(({ message }) => message);
    return intoPackets(ctx, messages).map((parts) => ({ member, parts }));
  });
  // If the packets are too many, a random choice keeps the nodes from all sending the same events.
  const packets = shuffle(wanted, ctx.random).slice(0, ctx.options.gossipNodes);
  for (const { member, parts } of packets) {
    for (const part of parts) (byMessage.get(part) as SentEvent).transmits += 1;
    ctx.tally.gossiped(parts, 0, 1);
    sendMessages(ctx, member, parts);
  }
  return packets.length;
}
