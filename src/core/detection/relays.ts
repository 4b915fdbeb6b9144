/** Relays indirect pings: probes a target on behalf of another node. */

import type { Address } from '../../model/addresses/address.ts';
import { ipFromBytes } from '../../model/addresses/address.ts';
import type { IndirectPing, PacketMessage, ReplyTo } from '../../model/messages/message.ts';
import type { GossipScope, PingScope } from '../scopes.ts';
import { sendWithBroadcasts } from '../gossip/gossip.ts';
import { pingFor } from './pings.ts';

/** Maximum number of concurrent probes on behalf of other nodes. Further requests are dropped and counted. */
export const relaysMax = 1024;

/**
 * Delay before a relay node sends a nack, as a fraction of the probe timeout. If the relay node waited for the full
 * timeout, the nack would arrive too late (Lifeguard paper, section IV.A).
 */
const nackShare = 0.8;

/** Pings the target of `request` with a sequence number of this node, and reports the outcome to the requester. */
export function relayPing(
  ctx: GossipScope & PingScope,
  request: IndirectPing,
  from: Address,
): void {
  const ip = ipFromBytes(request.target);
  if (ip === undefined) return ctx.drop('bad-address');
  if (ctx.pings.of('relay').size >= relaysMax) return ctx.drop('overload');
  const requester = replyAddress(request, from);
  const { sequence: requested, nack: wantsNack } = request;
  const end = (reply: PacketMessage | undefined): void => {
    ctx.pings.close(sequence);
    if (reply !== undefined) sendWithBroadcasts(ctx, requester, ctx.codec.encode(reply));
  };
  const sequence = ctx.pings.open('relay', {
    // The target's coordinate is left out, because it is useful only with the round-trip time of a direct ping.
    acked: () => end({ kind: 'ack', sequence: requested, payload: null }),
    due: () => end(wantsNack ? { kind: 'nack', sequence: requested } : undefined),
  });
  const port = request.port === 0 ? ctx.options.advertise.port : request.port;
  const ping = ctx.codec.encode(pingFor(ctx, { name: request.node }, sequence));
  sendWithBroadcasts(ctx, { ip, port }, ping);
  ctx.arm(ctx.options.probeTimeoutMs * nackShare, { kind: 'ping', sequence });
}

/** The address to send an ack to. It is the reply address in the ping, or else the packet's source address. */
export function replyAddress(ping: ReplyTo, from: Address): Address {
  if (ping.sourceAddress.length === 0 || ping.sourcePort === 0) return from;
  const ip = ipFromBytes(ping.sourceAddress);
  return ip === undefined ? from : { ip, port: ping.sourcePort };
}
