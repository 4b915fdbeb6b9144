/** `monitor` prints events into a pipe as Serf 0.10 does, and on a terminal as readable text. */

import { describe, expect, it } from 'vitest';

import { eventText, goEventText } from '../../../../src/agent/commands/event-text.ts';
import type { AgentMember } from '../../../../src/ports/rpc/client/agent-member.ts';
import type { StreamEvent } from '../../../../src/ports/rpc/client/stream-event.ts';
import { decodeText } from '../../../../src/wire/text.ts';

/** A name of any bytes, as it comes from the network. */
const textOf = (latin1: string): string => {
  const bytes = Buffer.from(latin1, 'latin1');
  return decodeText(bytes, 0, bytes.length);
};

const user = (name: string, payload: string, time = 1): StreamEvent => ({
  kind: 'user',
  name,
  payload: Buffer.from(payload, 'latin1'),
  time,
  coalesce: false,
});

const member: AgentMember = {
  name: 'n1',
  ip: '127.0.0.1',
  port: 27_110,
  tags: new Map([
    ['y', 'ü\n"'],
    ['x', 'a "b"'],
  ]),
  status: 'alive',
  protocol: { min: 1, max: 5, current: 2 },
  delegate: { min: 2, max: 5, current: 5 },
};

describe('an event in a pipe', () => {
  it.each<[StreamEvent, readonly string[]]>([
    [
      user('e1', 'abc'),
      [
        'Event: "user"',
        'LTime: 1',
        'Name: "e1"',
        'Payload: []byte{0x61, 0x62, 0x63}',
        'Coalesce: false',
      ],
    ],
    [
      user('empty', '', 128),
      ['Event: "user"', 'LTime: 0x80', 'Name: "empty"', 'Payload: <nil>', 'Coalesce: false'],
    ],
    [
      user(`${textOf('\xff')}\u0001a\u007F\u200B\u00A0\u2028\u{1F600}\u0007\b\f\v\\`, '\xff'),
      [
        'Event: "user"',
        'LTime: 1',
        String.raw`Name: "\xff\x01a\x7f\u200b\u00a0\u2028😀\a\b\f\v\\"`,
        'Payload: []byte{0xff}',
        'Coalesce: false',
      ],
    ],
    [
      { kind: 'member-update', members: [member] },
      [
        'Event: "member-update"',
        String.raw`Members: []interface {}{map[interface {}]interface {}{"Addr":[]uint8{0x7f, 0x0, 0x0, 0x1}, "DelegateCur":5, "DelegateMax":5, "DelegateMin":2, "Name":"n1", "Port":0x69e6, "ProtocolCur":2, "ProtocolMax":5, "ProtocolMin":1, "Status":"alive", "Tags":map[interface {}]interface {}{"x":"a \"b\"", "y":"ü\n\""}}}`,
      ],
    ],
  ])('is printed as Go prints it', (event, fields) => {
    expect(goEventText(event)).toBe(`${['Event Info:', ...fields].join('\n\t')}\n`);
  });
});

describe('an event on a terminal', () => {
  it('shows its payload and members as readable text', () => {
    expect(eventText(user('e1', 'abc'))).toContain('\tPayload: "abc"\n');
    expect(eventText({ kind: 'member-join', members: [member] })).toBe(
      'Event Info:\n\tEvent: "member-join"\n\tMember: n1  127.0.0.1:27110  alive  x=a "b",y=ü?"\n',
    );
  });
});
