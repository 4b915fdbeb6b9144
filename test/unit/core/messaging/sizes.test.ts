/** An event, query or response is refused only if it exceeds its limit, and the error names the option to raise. */

import { expect, it } from 'vitest';
import { userEventBytesHardMax } from '../../../../src/model/messages/message-bounds.ts';
import { eventAt, queryOf, stateOf } from '../../../support/engine/messages.ts';
import { Harness, outcomeOf } from '../../../support/engine/harness.ts';
import type { Call } from '../../../support/engine/harness.ts';

const kinds = {
  'user-event': { option: 'userEventBytesMax', code: 'ERR_EVENT_SIZE' },
  query: { option: 'queryBytesMax', code: 'ERR_QUERY_SIZE' },
  'query-response': { option: 'queryResponseBytesMax', code: 'ERR_RESPONSE_SIZE' },
} as const;

function send(harness: Harness, kind: keyof typeof kinds, bytes: number): Call {
  const [name, payload] = ['big', new Uint8Array(bytes)];
  if (kind === 'user-event') return harness.command({ kind, name, payload, coalesce: false });
  if (kind === 'query-response') return harness.command({ kind: 'respond', query: 1, payload });
  const rest = { filters: [], requestAck: false, relayFactor: 0, timeoutMs: 100 };
  return harness.command({ kind, name, payload, ...rest });
}

/** The bytes that a packet of 1,400 has left beside the headers of one broadcast. */
const fits = 1_395;

it.each([
  { kind: 'user-event', limit: 300, packetBytesMax: 1_400, bytesMax: 300, raise: 'limit' },
  { kind: 'user-event', limit: fits, packetBytesMax: 1_400, bytesMax: fits, raise: 'packet' },
  { kind: 'user-event', limit: 2_000, packetBytesMax: 1_400, bytesMax: fits, raise: 'packet' },
  { kind: 'user-event', limit: 2_000, packetBytesMax: 12_000, bytesMax: 2_000, raise: 'limit' },
  { kind: 'user-event', limit: 10_000, packetBytesMax: 12_000, bytesMax: 9_216, raise: 'none' },
  { kind: 'query', limit: 300, packetBytesMax: 1_400, bytesMax: 300, raise: 'limit' },
  { kind: 'query', limit: fits, packetBytesMax: 1_400, bytesMax: fits, raise: 'packet' },
  { kind: 'query', limit: 2_000, packetBytesMax: 1_400, bytesMax: fits, raise: 'packet' },
  { kind: 'query', limit: 10_000, packetBytesMax: 12_000, bytesMax: 10_000, raise: 'limit' },
  { kind: 'query-response', limit: 300, packetBytesMax: 1_400, bytesMax: 300, raise: 'limit' },
  { kind: 'query-response', limit: fits, packetBytesMax: 1_400, bytesMax: fits, raise: 'limit' },
  { kind: 'query-response', limit: 9_999, packetBytesMax: 1_400, bytesMax: 9_999, raise: 'limit' },
] as const)(
  'the largest message that the error allows is sent, and one more byte is refused: %j',
  ({ kind, limit, packetBytesMax, bytesMax, raise }) => {
    const { option, code } = kinds[kind];
    const harness = Harness.withPeers({ [option]: limit, packetBytesMax })
      .meet('b')
      .enter();
    harness.hear('w', queryOf({ flags: 2 }));
    const { result } = send(harness, kind, 20_000);
    const error = result?.ok === false ? result.error : undefined;
    expect(error).toMatchObject({ code, details: { bytesMax } });
    const remedy = { limit: option, packet: 'packetBytesMax', none: undefined }[raise];
    expect(/raise (\w+)/.exec(error?.message ?? '')?.[1]).toBe(remedy);

    const largest = 20_000 - Number(error?.details['bytes']) + bytesMax;
    expect(outcomeOf(send(harness, kind, largest + 1))).toBe(code);
    const call = send(harness, kind, largest);
    harness.advance(500);
    expect(outcomeOf(call)).toBe('ok');
    expect(new Set(harness.sends(kind).map(({ payload }) => payload?.length))).toEqual(
      new Set([largest]),
    );
  },
);

it.each([
  { bytes: 100, isDelivered: true, isGossiped: true },
  { bytes: 2_000, isDelivered: true, isGossiped: false },
  { bytes: userEventBytesHardMax, isDelivered: true, isGossiped: false },
  { bytes: userEventBytesHardMax + 1, isDelivered: false, isGossiped: false },
])(
  'a push/pull delivers an event up to Serf’s limit, and it is gossiped only if it fits a packet: %j',
  ({ bytes, isDelivered, isGossiped }) => {
    const harness = Harness.withPeers().meet('b').enter();
    harness.hear('w', eventAt(1));
    const events = [{ name: 'big', payload: new Uint8Array(bytes - 3) }];
    harness.merge(stateOf([], { eventTime: 2, events: [{ time: 1, events }] }));
    harness.advance(3_000);
    expect(harness.outputsOf('user-event')).toHaveLength(isDelivered ? 2 : 1);
    expect(harness.drops).toEqual(isDelivered ? {} : { 'too-large': 1 });
    expect(harness.sends('user-event').some(({ name }) => name === 'big')).toBe(isGossiped);
    expect(harness.engine.queueSizes.eventQueue).toBe(0);
  },
);
