/** A node delivers each user event once, however its copies are encoded, and decodes few of them. */

import { expect, it, vi } from 'vitest';

import { EventCopies } from '../../../../src/core/messaging/event-copies.ts';
import { codec } from '../../../../src/wire/codec.ts';
import { Harness } from '../../../support/engine/harness.ts';
import { alive } from '../../../support/engine/messages.ts';

function eventAt(time: number, lastByte = 0) {
  const payload = new Uint8Array(64).fill(lastByte, 63);
  return { kind: 'user-event', time, name: 'deploy', payload, coalesce: false } as const;
}

const delivered = ({ outputs }: Harness) => outputs.filter(({ kind }) => kind === 'user-event');

it('a node decodes only the first copy of each recent event, and counts all copies', () => {
  const decodeSerf = vi.fn<typeof codec.decodeSerf>((bytes) => codec.decodeSerf(bytes));
  const node = new Harness({}, { codec: { ...codec, decodeSerf } });
  for (const from of ['b', 'c', 'd']) {
    for (let time = 1_000; time < 1_100; time += 1) node.hear(from, eventAt(time));
  }
  expect(delivered(node)).toHaveLength(100);
  expect(decodeSerf).toHaveBeenCalledTimes(100);
  expect(node.engine.stats().measures.messageBytesReceived.count).toBe(300);
});

it('a node tells events apart that differ only in their last byte', () => {
  const node = new Harness();
  for (const lastByte of [1, 2, 1, 2]) node.hear('b', eventAt(5, lastByte));
  expect(delivered(node)).toHaveLength(2);
});

it('a node recognises a copy with another encoding', () => {
  const node = new Harness();
  node.hear('b', eventAt(5));
  node.hear('c', { ...eventAt(5), coalesce: true });
  expect(delivered(node)).toHaveLength(1);
});

it('a node forwards a new event at once if it shares a packet with a copy', () => {
  const node = new Harness({ probeIntervalMs: 1e9 });
  node.hear('b', alive('b'));
  node.hear('b', eventAt(1));
  node.advance(2_000);
  node.clear();
  node.hear('b', eventAt(1), eventAt(2));
  expect(node.sentOf('user-event').map(({ time }) => time)).toEqual([2]);
});

// A forgotten event looks unacknowledged, and is retransmitted in vain.
it.each([128, 256, 2 ** 16, 2 ** 32])(
  'no recent event is forgotten at the time %d, where its integer widens',
  (edge) => {
    const from = { ip: '10.0.0.1', port: 7946 };
    const bytesAt = (time: number, name = 'deploy'): Uint8Array =>
      codec.encodeSerf({ kind: 'user-event', time, name, payload: null, coalesce: false });
    const copies = new EventCopies();
    const times = Array.from({ length: 120 }, (_, index) => edge - 60 + index);
    for (const time of times) copies.remember(bytesAt(time));
    expect(times.filter((time) => !copies.recognise(bytesAt(time), from))).toEqual([]);
    expect(copies.recognise(bytesAt(edge, 'reboot'), from)).toBe(false);
  },
);

it('a node notes the senders of the latest 16 events that share a Lamport time', () => {
  const copies = new EventCopies();
  const events = Array.from({ length: 17 }, (_, index) => codec.encodeSerf(eventAt(70_000, index)));
  const senders = events.map((event) => copies.remember(event));
  for (const [port, event] of events.entries())
    copies.recognise(event.slice(), { ip: '10.0.0.1', port });
  const ports = senders.map((list) => list.map(({ port }) => port));
  expect(ports).toEqual(events.map((_, port) => (port === 0 ? [] : [port])));
});
