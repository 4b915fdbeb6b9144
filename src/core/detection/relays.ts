/** Relays indirect pings: probes a target on behalf of another node. */

import type { Address } from '../../model/address.ts';
import { ipFromBytes } from '../../model/address.ts';
import type { IndirectPing, ReplyTo } from '../../model/message.ts';
import type { Context } from '../context.ts';
import { sendWithBroadcasts } from '../gossip/gossip.ts';
import { pingFor } from './prober.ts';

/** Maximum number of concurrent probes on behalf of other nodes. Further requests are dropped and counted. */
export const relaysMax = 1024;

/**
 * Delay before a relay node sends a nack, as a fraction of the probe timeout. If the relay node waited for the full
 * timeout, the nack would arrive too late (Lifeguard paper, section IV.A).
 */
const nackShare = 0.8;

interface Request {
  readonly requester: Address;
  readonly sequence: number;
  readonly wantsNack: boolean;
}

export class Relays {
  readonly #open = new Map<number, Request>();

  /** Pings the target of `request`, using a new sequence number of this node. */
  start(ctx: Context, request: IndirectPing, from: Address): void {
    const ip = ipFromBytes(request.target);
    if (ip === undefined) return ctx.drop('bad-address');
    if (this.#open.size >= relaysMax) return ctx.drop('overload');
    const sequence = ctx.nextSequence();
    const requester = replyAddress(request, from);
    this.#open.set(sequence, { requester, sequence: request.sequence, wantsNack: request.nack });
    const port = request.port === 0 ? ctx.options.advertise.port : request.port;
    const ping = ctx.codec.encode(pingFor(ctx, { name: request.node }, sequence));
    sendWithBroadcasts(ctx, { ip, port }, ping);
    ctx.arm(ctx.options.probeTimeoutMs * nackShare, { kind: 'relay-timeout', sequence });
  }

  /**
   * Forwards the target's ack to the requesting node. Omits the target's coordinate, because a coordinate is useful
   * only with the round-trip time of a direct ping.
   * @returns whether the ack was for a relayed probe
   */
  acknowledged(ctx: Context, sequence: number): boolean {
    const request = this.#open.get(sequence);
    if (request === undefined) return false;
    this.#open.delete(sequence);
    const ack = ctx.codec.encode({ kind: 'ack', sequence: request.sequence, payload: null });
    sendWithBroadcasts(ctx, request.requester, ack);
    return true;
  }

  /** Called when the target has not answered in time. Sends a nack if the requesting node asked for nacks. */
  timeout(ctx: Context, sequence: number): void {
    const request = this.#open.get(sequence);
    if (request === undefined) return;
    this.#open.delete(sequence);
    if (!request.wantsNack) return;
    const nack = ctx.codec.encode({ kind: 'nack', sequence: request.sequence });
    sendWithBroadcasts(ctx, request.requester, nack);
  }
}

/** The address to send an ack to. It is the reply address in the ping, or else the packet's source address. */
export function replyAddress(ping: ReplyTo, from: Address): Address {
  if (ping.sourceAddress.length === 0 || ping.sourcePort === 0) return from;
  const ip = ipFromBytes(ping.sourceAddress);
  return ip === undefined ? from : { ip, port: ping.sourcePort };
}
