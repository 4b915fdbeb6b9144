/**
 * Sends pings at the user's request. The pings test whether UDP packets and TCP messages of a given size reach a
 * member, and whether the member's acks come back.
 */

import type { ErrorRecord } from '../../model/error.ts';
import type { Bytes } from '../../model/messages/message.ts';
import type { PingScope } from '../scopes.ts';
import { sendParts } from '../gossip/gossip.ts';
import type { Command, ExchangeFailure } from '../input.ts';
import { pingFor, pingOverTcp } from './pings.ts';

/** Maximum number of user pings that may be in progress at the same time. Further pings are refused. */
export const userPingsMax = 256;

/** Size of the header of a ping's padding field. The header holds the field's name and a 16-bit length. */
const paddingHeadBytes = 7;

type Request = Extract<Command, { kind: 'ping' }>;

/** Starts a ping to a member. `command` is the id of the command to answer. Returns an error if no ping was sent. */
export function startUserPing(
  ctx: PingScope,
  command: number,
  request: Request,
): ErrorRecord | undefined {
  const { name, over, bytes, timeoutMs } = request;
  const member = ctx.members.get(name);
  if (member === undefined) return unknownMember(name);
  if (ctx.pings.of('user').size >= userPingsMax) return tooMany();
  const startedAt = ctx.now;
  const end = (fault?: ExchangeFailure): void => {
    ctx.pings.close(sequence);
    const rttMs = fault === undefined ? ctx.now - startedAt : undefined;
    const value = { kind: 'ping', rttMs, fault } as const;
    ctx.outputs.push({ kind: 'answered', id: command, result: { ok: true, value } });
  };
  const sequence = ctx.pings.open('user', {
    acked: () => end(),
    failed: end,
    due: () => end({ reason: 'timeout', text: 'no ack came in time' }),
  });
  const { packetBytesMax, packetOverheadBytes } = ctx.options;
  const size = bytes ?? packetBytesMax;
  const plain = over === 'udp' ? Math.min(size, packetBytesMax) - packetOverheadBytes : size;
  const bare = pingFor(ctx, member, sequence);
  const free = plain - ctx.codec.encode(bare).length - paddingHeadBytes;
  const ping = free > 0 ? { ...bare, padding: randomBytes(ctx, free) } : bare;
  if (over === 'udp') {
    sendParts(ctx, member, [ctx.codec.encode(ping)], false);
    ctx.arm(timeoutMs, { kind: 'ping', sequence });
  } else pingOverTcp(ctx, member, ping, timeoutMs);
  return undefined;
}

/** Random padding, which cannot be compressed. */
function randomBytes(ctx: PingScope, count: number): Bytes {
  return Uint8Array.from({ length: count }, () => Math.floor(ctx.random() * 256));
}

function unknownMember(name: string): ErrorRecord {
  const message = `there is no member called ${name}: give the name of one`;
  return { code: 'ERR_OPTION', message, details: { option: 'name', value: name } };
}

function tooMany(): ErrorRecord {
  const message = `${userPingsMax} pings are running: wait until some have ended`;
  return { code: 'ERR_OVERLOAD', message, details: { max: userPingsMax } };
}
