/** The window of Lamport times accepts no item twice, refuses a recent one only at a limit, and stays small. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { EventCopies, sendersMax } from '../../../../src/core/messaging/event-copies.ts';
import { LamportWindow, windowBytesMax } from '../../../../src/core/messaging/lamport-window.ts';
import { codec } from '../../../../src/wire/codec.ts';
import { cases } from '../../../support/runner/cases.ts';
import { addressOf, eventAt } from '../../../support/engine/messages.ts';

interface Item {
  readonly id: number;
  readonly bytes: number;
}

const [size, mebibyte] = [12, 1024 * 1024];

const windowOf = (): LamportWindow<Item> =>
  new LamportWindow({ size, isSame: (a, b) => a.id === b.id, bytesOf: ({ bytes }) => bytes });
const bytesOf = (items: readonly Item[]): number =>
  items.reduce((sum, { bytes }) => sum + bytes, 0);

const arrivals = fc.array(
  fc.record({
    lag: fc.constantFrom(-2, 0, 0, 0, 0, 1, 1, 2, 8, 9, size, size + 1),
    id: fc.nat(2),
    bytes: fc.constantFrom(1, mebibyte / 2, mebibyte, mebibyte, mebibyte + 1),
  }),
  { maxLength: 60, size: 'max' },
);

it('a window accepts each recent item once, and drops its oldest times when it holds too many bytes', async () => {
  const property = fc.property(arrivals, (scenario) => {
    const window = windowOf();
    const accepted = new Map<number, Item[]>();
    let [clock, floor] = [1, 0];
    for (const { lag, ...item } of scenario) {
      const time = Math.max(0, clock - lag);
      clock = Math.max(clock, time + 1);
      const items = [...(accepted.get(time) ?? []), item];
      const isNew = items.findIndex(({ id }) => id === item.id) === items.length - 1;
      const isTaken = isNew && time >= Math.max(floor, clock - size) && bytesOf(items) <= mebibyte;
      expect(window.add(time, item, clock)).toBe(isTaken);
      if (!isTaken) continue;
      for (const other of accepted.keys()) if ((time - other) % size === 0) accepted.delete(other);
      accepted.set(time, items);
      while (bytesOf([...accepted.values()].flat()) > windowBytesMax) {
        const oldest = Math.min(...accepted.keys());
        accepted.delete(oldest);
        floor = Math.max(floor, oldest + 1);
      }
    }
    const stored = window.slots.flatMap((slot) => (slot ? [[slot.time, slot.items] as const] : []));
    expect(new Map(stored)).toEqual(accepted);
  });
  await fc.assert(property, { numRuns: cases(1_000) });
});

it.each([0, 7, 2 ** 31])('a window takes 1,024 items of the time %i, and no more', (time) => {
  const window = windowOf();
  const taken = Array.from({ length: 1_026 }, (_, id) =>
    window.add(time, { id, bytes: 1 }, time + 1),
  );
  expect(taken.indexOf(false)).toBe(1_024);
});

it.each([
  // The times cross each width of a msgpack integer.
  { first: 1, concurrent: 1, copies: 1, heard: 1 },
  { first: 200, concurrent: 16, copies: sendersMax - 1, heard: sendersMax - 1 },
  { first: 65_500, concurrent: 1, copies: sendersMax + 8, heard: sendersMax - 1 },
  { first: 2 ** 32 - 50, concurrent: 16, copies: 1, heard: 1 },
  { first: 1, concurrent: 17, copies: 1, heard: 0 },
])(
  'copies of the latest events are recognised with their senders, and no other event is: %j',
  ({ first, concurrent, copies, heard }) => {
    const known = new EventCopies();
    const [origin, sender] = [addressOf('v'), addressOf('w')];
    const encode = (time: number, name = 0): Uint8Array =>
      codec.encodeSerf(eventAt(time, `e${name}`));
    const times = Array.from({ length: 256 }, (_, index) => first + index);
    for (const time of times) {
      expect(known.recognise(encode(time), sender)).toBe(false);
      expect(known.remember(encode(time))).toEqual([]);
    }
    expect(times.filter((time) => !known.recognise(encode(time), sender))).toEqual([]);

    const next = first + 256;
    const senders = Array.from({ length: concurrent }, (_, name) => {
      expect(known.recognise(encode(next, name), sender)).toBe(false);
      return known.remember(encode(next, name), origin);
    });
    expect(known.recognise(encode(first), sender)).toBe(false);
    for (let copy = 0; copy < copies; copy += 1)
      expect(known.recognise(encode(next), sender)).toBe(heard > 0);
    expect(senders[0]).toEqual([origin, ...Array.from({ length: heard }, () => sender)]);
  },
);
