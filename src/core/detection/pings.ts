/** Builds this node's pings, and sends one over TCP. */

import type { Address } from '../../model/addresses/address.ts';
import type { IndirectPing, Ping } from '../../model/messages/message.ts';
import type { PingScope } from '../scopes.ts';

/** The node that a ping is for. A node with another name at that address does not answer. */
export type Target = Address & { readonly name: string };

/** Builds a ping that asks for the ack to be sent to this node's advertised address. */
export function pingFor(ctx: PingScope, target: { readonly name: string }, sequence: number): Ping {
  return {
    kind: 'ping',
    sequence,
    node: target.name,
    sourceAddress: ctx.addressBytes,
    sourcePort: ctx.options.advertise.port,
    sourceNode: ctx.options.name,
  };
}

/** Builds the request that a relay node pings `target` on behalf of this node. */
export function indirectPingFor(
  ctx: PingScope,
  target: Target,
  { sequence, nack }: Pick<IndirectPing, 'sequence' | 'nack'>,
): IndirectPing {
  return {
    ...pingFor(ctx, target, sequence),
    kind: 'indirect-ping',
    target: ctx.codec.ipBytes(target.ip),
    port: target.port,
    nack,
  };
}

/** Sends a pending ping over TCP, and returns the id of the exchange. */
export function pingOverTcp(
  ctx: PingScope,
  target: Address,
  request: Ping,
  timeoutMs: number,
): number {
  const exchange = ctx.exchanges.open({ kind: 'ping', sequence: request.sequence });
  const to = addressOf(target);
  ctx.outputs.push({ kind: 'exchange', exchange, to, request, expectsReply: true, timeoutMs });
  return exchange;
}

export function addressOf({ ip, port }: Address): Address {
  return { ip, port };
}
