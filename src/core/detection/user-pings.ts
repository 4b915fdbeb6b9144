/**
 * Sends pings at the user's request. The pings test whether UDP packets and TCP messages of a given size reach a
 * member, and whether the member's acks come back.
 */

import type { ErrorRecord } from '../../model/error.ts';
import type { Bytes, StreamMessage } from '../../model/message.ts';
import type { Context } from '../context.ts';
import { sendParts } from '../gossip/gossip.ts';
import type { Command, ExchangeFailure } from '../input.ts';
import type { CommandValue } from '../output.ts';
import { addressOf, pingFor } from './prober.ts';

/** Maximum number of user pings that may be in progress at the same time. Further pings are refused. */
export const userPingsMax = 256;

/** Size of the header of a ping's padding field. The header holds the field's name and a 16-bit length. */
const paddingHeadBytes = 7;

type Request = Extract<Command, { kind: 'ping' }>;

interface Open {
  readonly command: number;
  readonly startedAt: number;
  /** The id of the TCP exchange. `undefined` for a UDP ping. */
  readonly exchange: number | undefined;
}

export class UserPings {
  /** The running pings, by sequence number. */
  readonly #open = new Map<number, Open>();

  /** Starts a ping to a member. `command` is the id of the command to answer. Returns an error if no ping was sent. */
  start(ctx: Context, command: number, request: Request): ErrorRecord | undefined {
    const { name, over, bytes, timeoutMs } = request;
    const member = ctx.members.get(name);
    if (member === undefined) return unknownMember(name);
    if (this.#open.size >= userPingsMax) return tooMany();
    const sequence = ctx.nextSequence();
    const { packetBytesMax, packetOverheadBytes } = ctx.options;
    const size = bytes ?? packetBytesMax;
    const plain = over === 'udp' ? Math.min(size, packetBytesMax) - packetOverheadBytes : size;
    const bare = pingFor(ctx, member, sequence);
    const free = plain - ctx.codec.encode(bare).length - paddingHeadBytes;
    const ping = free > 0 ? { ...bare, padding: randomBytes(ctx, free) } : bare;
    let exchange: number | undefined;
    if (over === 'udp') {
      sendParts(ctx, addressOf(member), [ctx.codec.encode(ping)], false);
      ctx.arm(timeoutMs, { kind: 'ping-timeout', sequence });
    } else {
      exchange = ctx.exchanges.open({ kind: 'ping', sequence });
      ctx.outputs.push({
        kind: 'exchange',
        exchange,
        to: addressOf(member),
        request: ping,
        expectsReply: true,
        timeoutMs,
      });
    }
    this.#open.set(sequence, { command, startedAt: ctx.now, exchange });
    return undefined;
  }

  /**
   * Handles an ack that arrived by UDP or TCP.
   * @returns whether the ack was for a ping that the user requested
   */
  acknowledged(ctx: Context, sequence: number): boolean {
    const open = this.#open.get(sequence);
    if (open === undefined) return false;
    this.#open.delete(sequence);
    answer(ctx, open.command, { kind: 'ping', rttMs: ctx.now - open.startedAt, fault: undefined });
    return true;
  }

  /** Handles the reply to a ping over TCP. */
  replied(ctx: Context, sequence: number, message: StreamMessage): void {
    if (message.kind === 'ack' && message.sequence === sequence) {
      this.acknowledged(ctx, sequence);
      return;
    }
    const text = `answered a ping with ${message.kind}`;
    this.failed(ctx, sequence, { reason: 'unreadable', text });
  }

  timeout(ctx: Context, sequence: number): void {
    this.failed(ctx, sequence, { reason: 'timeout', text: 'no ack came in time' });
  }

  /** Ends a ping that got no ack. */
  failed(ctx: Context, sequence: number, fault: ExchangeFailure): void {
    const open = this.#open.get(sequence);
    if (open === undefined) return;
    this.#open.delete(sequence);
    answer(ctx, open.command, { kind: 'ping', rttMs: undefined, fault });
  }
}

/** Random padding, which cannot be compressed. */
function randomBytes(ctx: Context, count: number): Bytes {
  return Uint8Array.from({ length: count }, () => Math.floor(ctx.random() * 256));
}

function answer(ctx: Context, id: number, value: CommandValue): void {
  ctx.outputs.push({ kind: 'answered', id, result: { ok: true, value } });
}

function unknownMember(name: string): ErrorRecord {
  const message = `there is no member called ${name}: give the name of one`;
  return { code: 'ERR_OPTION', message, details: { option: 'name', value: name } };
}

function tooMany(): ErrorRecord {
  const message = `${userPingsMax} pings are running: wait until some have ended`;
  return { code: 'ERR_OVERLOAD', message, details: { max: userPingsMax } };
}
