/** The shortcut for user events either declines, or agrees with the general reader. */

import { expect, it } from 'vitest';

import { readSerfMessage } from '../../../src/wire/serf-reader.ts';
import { encodeSerfMessage } from '../../../src/wire/serf-writer.ts';
import { readUsualEvent } from '../../../src/wire/usual-event.ts';

function eventOf(time: number, name: string, bytes: number) {
  const payload = Uint8Array.from({ length: bytes }, (_, at) => at);
  return { kind: 'user-event', time, name, payload, coalesce: time % 2 === 0 } as const;
}

it.each([0, 127, 128, 255, 256, 65_535, 65_536, 2 ** 32 - 1])('reads events of time %i', (time) => {
  for (const name of ['', 'größe', 'n'.repeat(31)]) {
    for (const bytes of [0, 31, 32, 700]) {
      const event = eventOf(time, name, bytes);
      expect(readUsualEvent(encodeSerfMessage(event))).toEqual(event);
    }
  }
});

it('leaves other forms to the general reader', () => {
  const events = [
    eventOf(2 ** 32, 'a', 1),
    eventOf(1, 'n'.repeat(32), 1),
    { ...eventOf(1, 'a', 0), payload: null },
  ];
  for (const event of events) expect(readUsualEvent(encodeSerfMessage(event))).toBeUndefined();
});

it.each([eventOf(5, 'a', 3), eventOf(300, 'deploy', 32), eventOf(70_000, 'n'.repeat(32), 0)])(
  'agrees if any byte of the event of time $time is wrong, and declines if its end is missing',
  (event) => {
    const bytes = encodeSerfMessage(event);
    const damaged = Array.from(bytes.keys()).flatMap((at) =>
      Array.from({ length: 256 }, (_, value) => bytes.with(at, value)),
    );
    const accepted = damaged.filter((one) => readUsualEvent(one) !== undefined);
    expect(accepted.map((one) => readUsualEvent(one))).toEqual(
      accepted.map((one) => readSerfMessage(one)),
    );
    for (const end of bytes.keys()) expect(readUsualEvent(bytes.subarray(0, end))).toBeUndefined();
  },
);
