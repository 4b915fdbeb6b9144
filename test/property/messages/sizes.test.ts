/** An event, query or response is refused only if it exceeds its limit, and the error names the option to raise. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { userEventBytesHardMax } from '../../../src/model/message-bounds.ts';
import { cases } from '../../support/cases.ts';
import { eventAt, queryOf, stateOf } from '../membership/messages.ts';
import { Scene, outcomeOf } from '../membership/scene.ts';
import type { Call } from '../membership/scene.ts';

const kinds = {
  'user-event': { option: 'userEventBytesMax', code: 'ERR_EVENT_SIZE' },
  query: { option: 'queryBytesMax', code: 'ERR_QUERY_SIZE' },
  'query-response': { option: 'queryResponseBytesMax', code: 'ERR_RESPONSE_SIZE' },
} as const;

function send(scene: Scene, kind: keyof typeof kinds, bytes: number): Call {
  const [name, payload] = ['big', new Uint8Array(bytes)];
  if (kind === 'user-event') return scene.command({ kind, name, payload, coalesce: false });
  if (kind === 'query-response') return scene.command({ kind: 'respond', query: 1, payload });
  const rest = { filters: [], requestAck: false, relayFactor: 0, timeoutMs: 100 };
  return scene.command({ kind, name, payload, ...rest });
}

/** The headers of a packet with one broadcast. */
const headerBytes = 5;

const limits = fc.record({
  kind: fc.constantFrom('user-event', 'query', 'query-response'),
  limit: fc.constantFrom(300, 1_400 - headerBytes, 2_000, 10_000),
  packetBytesMax: fc.constantFrom(1_400, 12_000),
});

it('the largest message that the error allows is sent, and one more byte is refused', () => {
  const property = fc.property(limits, ({ kind, limit, packetBytesMax }) => {
    const { option, code } = kinds[kind];
    const scene = new Scene({ [option]: limit, packetBytesMax }).meet('b').enter();
    scene.hear(queryOf({ flags: 2 }));
    const packet = kind === 'query-response' ? Infinity : packetBytesMax - headerBytes;
    const hardMax = kind === 'user-event' ? userEventBytesHardMax : Infinity;
    const bytesMax = Math.min(limit, packet, hardMax);
    const { result } = send(scene, kind, 20_000);
    const error = result?.ok === false ? result.error : undefined;
    expect(error).toMatchObject({ code, details: { bytesMax } });
    const remedy = bytesMax === packet ? 'packetBytesMax' : option;
    expect(/raise (\w+)/.exec(error?.message ?? '')?.[1]).toBe(
      bytesMax < hardMax ? remedy : undefined,
    );

    const largest = 20_000 - Number(error?.details['bytes']) + bytesMax;
    expect(outcomeOf(send(scene, kind, largest + 1))).toBe(code);
    const call = send(scene, kind, largest);
    scene.advance(500);
    expect(outcomeOf(call)).toBe('ok');
    expect(new Set(scene.sent(kind).map(({ payload }) => payload?.length))).toEqual(
      new Set([largest]),
    );
  });
  fc.assert(property, { numRuns: cases(1_000) });
});

it('a push/pull delivers an event up to Serf’s limit, and it is gossiped only if it fits a packet', () => {
  const sizes = fc.constantFrom(100, 2_000, userEventBytesHardMax, userEventBytesHardMax + 1);
  const property = fc.property(sizes, (bytes) => {
    const scene = new Scene().meet('b').enter();
    scene.hear(eventAt(1));
    const events = [{ name: 'big', payload: new Uint8Array(bytes - 3) }];
    scene.merge(stateOf([], { eventTime: 2, events: [{ time: 1, events }] }));
    scene.advance(3_000);
    const fits = bytes <= userEventBytesHardMax;
    expect(scene.outputs('user-event')).toHaveLength(fits ? 2 : 1);
    expect(scene.drops).toEqual(fits ? {} : { 'too-large': 1 });
    expect(scene.sent('user-event').some(({ name }) => name === 'big')).toBe(bytes === 100);
    expect(scene.engine.queueSizes.eventQueue).toBe(0);
  });
  fc.assert(property, { numRuns: cases(200) });
});
