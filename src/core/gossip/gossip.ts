/** Sends broadcasts, both in gossip rounds and piggybacked on the packets of the failure detector. */

import type { Address } from '../../model/addresses/address.ts';
import type { Member } from '../../model/members/member.ts';
import { sample } from '../../utils/random.ts';
import { batchBytesMax } from '../../model/messages/batch-size.ts';
import type { BroadcastQueue, PacketSpace } from './broadcast-queue.ts';
import { compoundHeaderBytes, compoundPartBytes } from '../bounds.ts';
import type { GossipScope, ViewScope } from '../scopes.ts';
import { isAliveOrSuspect } from '../membership/census.ts';
import { retransmitLimit } from '../scaling.ts';
import { compoundPartsMax } from '../../model/messages/message-bounds.ts';

/** Maximum number of packets that one member gets in one gossip round. Further broadcasts wait for the next round. */
const packetsPerRoundMax = 4;

/**
 * Sends one round of gossip to random members. For a recently failed member, calls `greet` to send a ping instead.
 * During a stream of user events, the retransmissions of events wait until they fill a packet.
 */
export function gossip(
  ctx: GossipScope,
  { receivers, isStreaming }: { readonly receivers: number; readonly isStreaming: boolean },
  greet: (member: Member) => void,
): void {
  ctx.tally.gossipRounds += 1;
  for (const name of sample(ctx.roster.names, receivers, ctx.random, isTarget(ctx))) {
    const member = ctx.members.get(name);
    if (member === undefined) continue;
    if (isAliveOrSuspect(member)) {
      if ((isStreaming && hasOnlyFewEvents(ctx)) || !gossipTo(ctx, member)) return;
    } else if (hasBroadcasts(ctx)) greet(member);
  }
}

/** Sends one packet of broadcasts to a member. Returns whether there were any broadcasts to send. */
export function gossipTo(ctx: GossipScope, member: Member): boolean {
  const parts: Uint8Array[] = [];
  // A packet to a failed member is probably lost, so that packet does not count towards the retransmission limit.
  fillWithBroadcasts(ctx, parts, {
    bytesFree: packetBudget(ctx),
    counts: isAliveOrSuspect(member),
  });
  if (parts.length > 0) sendMessages(ctx, member, parts);
  return parts.length > 0;
}

/** Whether new broadcasts are sent at once, without waiting for the next gossip interval. */
export function hasFirstRounds(ctx: GossipScope): boolean {
  return ctx.options.gossipAtOnce && ctx.options.gossipNodes > 0;
}

/**
 * Sends the new broadcasts to each of `targets`, in at most `packetsPerRoundMax` packets per target.
 * @returns whether at least one broadcast was sent
 */
export function sendUnsentBroadcasts(ctx: GossipScope, targets: readonly Member[]): boolean {
  if (targets.length === 0) return false;
  for (let packet = 0; packet < packetsPerRoundMax; packet += 1) {
    const parts: Uint8Array[] = [];
    const copies = targets.length;
    fillWithBroadcasts(ctx, parts, { bytesFree: packetBudget(ctx), counts: true, copies });
    if (parts.length === 0) return packet > 0;
    const joined = [joinParts(ctx, parts)];
    for (const member of targets) sendMessages(ctx, member, joined);
    if (ctx.broadcasts.unsent === 0) break;
  }
  return true;
}

/** Sends `message`, and fills the rest of the packet with broadcasts. Used by the failure detector. */
export function sendWithBroadcasts(ctx: GossipScope, to: Address, message: Uint8Array): void {
  const parts = [message];
  if (hasBroadcasts(ctx)) {
    const bytesFree = packetBudget(ctx) - message.length - compoundPartBytes;
    fillWithBroadcasts(ctx, parts, { bytesFree, counts: true });
  }
  sendParts(ctx, to, parts, false);
}

/** Sends messages in one packet. Several messages are wrapped in a compound message. */
export function sendParts(
  ctx: ViewScope,
  to: Address,
  parts: readonly Uint8Array[],
  checksum: boolean,
): void {
  const message = joinParts(ctx, parts);
  ctx.outputs.push({ kind: 'send', to: { ip: to.ip, port: to.port }, message, checksum });
}

function joinParts(ctx: ViewScope, parts: readonly Uint8Array[]): Uint8Array {
  return (parts.length === 1 ? parts[0] : undefined) ?? ctx.codec.compound(parts);
}

/** Sends messages in the given order. Uses as many packets as needed. */
export function sendInPackets(ctx: ViewScope, to: Address, messages: readonly Uint8Array[]): void {
  for (const parts of intoPackets(ctx, messages)) sendParts(ctx, to, parts, false);
}

/** Splits messages into groups that each fit into a packet, and keeps their order. */
export function intoPackets(ctx: ViewScope, messages: readonly Uint8Array[]): Uint8Array[][] {
  const packets: Uint8Array[][] = [];
  let free = 0;
  for (const message of messages) {
    const bytes = message.length + compoundPartBytes;
    if (bytes > free || packets.at(-1)?.length === compoundPartsMax) {
      packets.push([]);
      free = packetBudget(ctx);
    }
    packets.at(-1)?.push(message);
    free -= bytes;
  }
  return packets;
}

/** By how much a packet with a single broadcast may exceed {@link packetBudget}. */
function oversizeBytes({ options }: ViewScope): number {
  return options.packetBytesMax - batchBytesMax(options.packetBytesMax);
}

/** The bytes available for the parts of a compound message. Each part costs {@link compoundPartBytes} extra. */
export function packetBudget(ctx: ViewScope): number {
  const { packetBytesMax, packetOverheadBytes } = ctx.options;
  return batchBytesMax(packetBytesMax) - compoundHeaderBytes - packetOverheadBytes;
}

/** Sends a packet to a member. Adds a checksum if the member supports memberlist protocol 5 or later. */
export function sendMessages(ctx: ViewScope, to: Member, parts: readonly Uint8Array[]): void {
  sendParts(ctx, to, parts, to.versions.protocolMax >= 5);
}

/** Whether a packet with `count` messages of `bytes` in total has room for another message of their average length. */
export function fitsAnother(ctx: ViewScope, count: number, bytes: number): boolean {
  return (bytes / count + compoundPartBytes) * (count + 1) <= packetBudget(ctx);
}

/** Whether any broadcast is still queued. */
export function hasBroadcasts(ctx: GossipScope): boolean {
  return ctx.broadcasts.size > 0;
}

/** Whether all queued broadcasts are user events. */
export function hasOnlyEvents(ctx: GossipScope): boolean {
  return ctx.broadcasts.events.size === ctx.broadcasts.size;
}

/** Whether only user events are queued, and those that wait for a retransmission do not fill a packet. */
function hasOnlyFewEvents(ctx: GossipScope): boolean {
  const { size, unsent, bytes, unsentBytes } = ctx.broadcasts.events;
  return hasOnlyEvents(ctx) && fitsAnother(ctx, size - unsent, bytes - unsentBytes);
}

function isTarget(ctx: GossipScope): (name: string) => boolean {
  return (name) => {
    const member = ctx.members.get(name);
    if (member === undefined || ctx.isSelf(name)) return false;
    // Recently failed members still get broadcasts, so that they can refute a false dead message.
    const goneForMs = ctx.now - member.nodeStateSince;
    return (
      isAliveOrSuspect(member) ||
      (member.nodeState === 'failed' && goneForMs <= ctx.options.gossipToTheDeadMs)
    );
  };
}

interface Filling {
  readonly bytesFree: number;
  /** Whether sending this packet counts towards the retransmission limit of the broadcasts in it. */
  readonly counts: boolean;
  /** The number of receivers. Default 1. If this field is set, the packet takes only unsent broadcasts. */
  readonly copies?: number;
}

/**
 * Fills a packet with broadcasts. Membership messages have the highest priority, then intents, queries and events.
 * Within the packet, the intents are placed before the other broadcasts. A Go agent must read a leave intent before the
 * dead message. Otherwise the agent marks the member as failed instead of left.
 */
function fillWithBroadcasts(ctx: GossipScope, parts: Uint8Array[], filling: Filling): void {
  const { counts, copies } = filling;
  // Serf also counts the members that went hours ago, and so sends each event several times as often in an old cluster.
  const transmitsMax = counts
    ? retransmitLimit(ctx.options.retransmitMult, ctx.roster.size)
    : undefined;
  const firstBroadcast = parts.length;
  // Whether to take only broadcasts that were sent before. first-gossip.ts sends new broadcasts in separate packets.
  // A node that knows nobody has no first rounds, so its acks carry everything.
  const isForSent = counts && hasFirstRounds(ctx) && ctx.roster.size > 1;
  // A broadcast that is too large for a batch travels alone, unless probes are the only packets that can carry it.
  const oversizeAt = ctx.options.gossipNodes > 0 ? 0 : firstBroadcast;
  let { bytesFree } = filling;
  const take = (queue: BroadcastQueue): void => {
    if (queue.size === 0) return;
    const space: PacketSpace = {
      bytesFree,
      extraForFirst: parts.length === oversizeAt ? oversizeBytes(ctx) : 0,
      overhead: compoundPartBytes,
      partsMax: compoundPartsMax,
      transmitsMax,
      isForSent,
    };
    bytesFree =
      copies === undefined ? queue.take(parts, space) : queue.takeUnsent(parts, space, copies);
  };
  take(ctx.broadcasts.nodes);
  const firstIntent = parts.length;
  take(ctx.broadcasts.intents);
  const intents = parts.length - firstIntent;
  take(ctx.broadcasts.queries);
  take(ctx.broadcasts.events);
  ctx.tally.gossiped(parts, firstIntent, copies ?? 1);
  if (intents > 0 && firstIntent > firstBroadcast) {
    parts.splice(firstBroadcast, 0, ...parts.splice(firstIntent, intents));
  }
}
