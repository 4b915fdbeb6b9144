/** The encoding of the messages about tethers, and how a Go agent reads them. */

import { describe, expect, it } from 'vitest';

import type { Ack, Ping } from '../../../src/model/messages/message.ts';
import { codec } from '../../../src/wire/codec.ts';
import { readPacketMessage } from '../../../src/wire/memberlist-reader.ts';
import { fromHex, toHex } from '../../support/wire/vectors.ts';

const report = { kind: 'refusal-report', from: 'web-1', node: 'b', refusals: 2 } as const;
const reportHex = 'c993a57765622d31a16202';

describe('a report of refusals', () => {
  it('has these bytes, also with what a later version appends', () => {
    expect(toHex(codec.encodeSerf(report))).toBe(reportHex);
    expect(codec.decodeSerf(fromHex(reportHex))).toEqual({ ok: true, value: report });
    const longer = fromHex(`${reportHex.replace('c993', 'c994')}c0`);
    expect(codec.decodeSerf(longer)).toEqual({ ok: true, value: report });
  });

  it.each([
    ['without a name', 'c993a0a16202'],
    ['with a name that is too long', `c993da0100${'61'.repeat(256)}a16202`],
    ['with more refusals than there can be', 'c993a161a162cd0100'],
    ['with too little', 'c992a161a162'],
  ])('is dropped %s', (_, hex) => {
    expect(codec.decodeSerf(fromHex(hex))).toEqual({ ok: false, reason: 'malformed' });
  });

  it('is not written with values that a reader would refuse', () => {
    expect(() => codec.encodeSerf({ ...report, node: '' })).toThrow(RangeError);
    expect(() => codec.encodeSerf({ ...report, refusals: 256 })).toThrow(RangeError);
  });
});

describe('a ping that asks for a tether, and its ack', () => {
  const ping: Ping = {
    kind: 'ping',
    sequence: 1,
    node: 'b',
    sourceAddress: Uint8Array.of(10, 0, 0, 1),
    sourcePort: 7946,
    sourceNode: 'a',
  };
  const ack: Ack = { kind: 'ack', sequence: 1, payload: null };

  it.each([ping, ack])('have one field more at the end ($kind)', (message) => {
    const plain = codec.encode(message);
    const tethered = codec.encode({ ...message, tethers: 1 });
    // The type, one more entry in the map, all that was there, and the field: "Tethers", 1.
    const [type = 0, entries = 0, ...rest] = plain;
    const field = [0xa7, ...new TextEncoder().encode('Tethers'), 1];
    expect([...tethered]).toEqual([type, entries + 1, ...rest, ...field]);
    expect(readPacketMessage(tethered, 0, tethered.length)).toEqual({ ...message, tethers: 1 });
    expect(readPacketMessage(plain, 0, plain.length)).toEqual(message);
  });
});
