import { describe, expect, it } from 'vitest';

import type { Command } from '../../../../src/core/input.ts';
import { userPingsMax } from '../../../../src/core/detection/user-pings.ts';
import { Harness } from '../../../support/engine/harness.ts';
import { addressOf, alive } from '../../../support/engine/messages.ts';

const ping = (changes: Partial<Extract<Command, { kind: 'ping' }>> = {}): Command => ({
  kind: 'ping',
  name: 'b',
  over: 'udp',
  bytes: undefined,
  timeoutMs: 1_000,
  ...changes,
});

/** A node that knows `b`, and whose detector is far from its next probe. */
function knowing(changes: object = {}): Harness {
  const node = new Harness({ probeIntervalMs: 1_000_000, gossipIntervalMs: 1_000_000, ...changes });
  node.hear('b', alive('b'));
  node.clear();
  return node;
}

/** Of the packets that were sent to `b`. */
function sizes(node: Harness): readonly number[] {
  return node.outputs.flatMap((output) => (output.kind === 'send' ? [output.message.length] : []));
}

const ack = (sequence: number) => ({ kind: 'ack', sequence, payload: null }) as const;

describe('a ping of the user', () => {
  // Go: TestMemberList_Ping
  it('is as large as a gossip packet, and reports the time until its ack', () => {
    const node = knowing({ packetOverheadBytes: 45 });
    const call = node.command(ping());
    expect(sizes(node)).toEqual([1_400 - 45]);
    const [sent] = node.sentOf('ping');
    expect(node.sent[0]?.to).toEqual(addressOf('b'));
    expect(sent).toMatchObject({ node: 'b', sourceNode: 'a', sourcePort: 7_946 });
    node.advance(30);
    node.hear('b', ack(sent?.sequence ?? 0));
    expect(call.result).toEqual({
      ok: true,
      value: { kind: 'ping', rttMs: 30, fault: undefined },
    });
  });

  it.each([
    [1, (size: number) => size < 100],
    [700, (size: number) => size === 700],
    [60_000, (size: number) => size === 1_400],
  ])('of %i bytes is a packet that gossip could send too', (bytes, isRight) => {
    const node = knowing();
    node.command(ping({ bytes }));
    expect(sizes(node).map(isRight)).toEqual([true]);
  });

  // Go: TestMemberList_Ping
  it('without an ack in time says so, and suspects nobody', () => {
    const node = knowing();
    const call = node.command(ping({ timeoutMs: 500 }));
    const sequence = node.sentOf('ping')[0]?.sequence ?? 0;
    node.advance(499);
    expect(call.result).toBeUndefined();
    node.advance(1);
    const fault = { reason: 'timeout', text: expect.any(String) as string };
    expect(call.result).toEqual({ ok: true, value: { kind: 'ping', rttMs: undefined, fault } });
    node.hear('b', ack(sequence));
    expect(node.member('b')?.status).toBe('alive');
    expect(node.outputs.filter(({ kind }) => kind === 'answered')).toHaveLength(1);
  });

  it('by a stream sends the requested size, and gets its ack on that stream', () => {
    const node = knowing();
    const call = node.command(ping({ over: 'tcp', bytes: 20_000 }));
    const [exchange] = node.exchanges();
    expect(exchange).toMatchObject({ to: addressOf('b'), expectsReply: true, timeoutMs: 1_000 });
    const request = exchange?.request;
    if (request?.kind !== 'ping') throw new Error('it is a ping');
    expect(request.padding?.length).toBeGreaterThan(19_800);
    const number = exchange?.exchange ?? 0;
    node.input({ kind: 'exchange-replied', exchange: number, message: ack(request.sequence) });
    expect(call.result).toMatchObject({ ok: true, value: { rttMs: 0 } });
  });

  it('by a stream reports why the stream failed', () => {
    const node = knowing();
    const calls = [node.command(ping({ over: 'tcp' })), node.command(ping({ over: 'tcp' }))];
    const [first, second] = node.exchanges();
    const failure = { reason: 'closed', text: 'it hung up' } as const;
    node.input({ kind: 'exchange-failed', exchange: first?.exchange ?? 0, failure });
    const message = { kind: 'error', text: 'no' } as const;
    node.input({ kind: 'exchange-replied', exchange: second?.exchange ?? 0, message });
    expect(calls.map((call) => call.result)).toMatchObject([
      { ok: true, value: { rttMs: undefined, fault: failure } },
      { ok: true, value: { rttMs: undefined, fault: { reason: 'unreadable' } } },
    ]);
  });

  it('is refused for an unknown member, and beyond its limit', () => {
    const node = knowing();
    const stranger = node.command(ping({ name: 'nobody' }));
    expect(stranger.result).toMatchObject({ ok: false, error: { code: 'ERR_OPTION' } });
    for (let count = 0; count < userPingsMax; count += 1) node.command(ping());
    const surplus = node.command(ping());
    expect(surplus.result).toMatchObject({
      ok: false,
      error: { code: 'ERR_OVERLOAD', details: { max: userPingsMax } },
    });
    node.advance(1_000);
    const again = node.command(ping());
    expect(again.result).toBeUndefined();
  });
});
