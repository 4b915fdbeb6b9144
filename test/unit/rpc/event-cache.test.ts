import fc from 'fast-check';
import { expect, it } from 'vitest';

import { encodeValue } from '../../../src/ports/rpc/messages.ts';
import { userEventRecord } from '../../../src/ports/rpc/protocol.ts';
import { EventCache } from '../../../src/ports/rpc/server/event-cache.ts';

it('a user event has the bytes that its schema gives', () => {
  const events = fc.record({
    time: fc.maxSafeNat(),
    name: fc.string({ unit: 'grapheme', maxLength: 300, size: 'max' }),
    payload: fc.uint8Array({ maxLength: 300, size: 'max' }),
    coalesce: fc.boolean(),
  });
  fc.assert(
    fc.property(events, (event) => {
      const { time: LTime, name: Name, payload, coalesce: Coalesce } = event;
      const Payload = payload.length === 0 ? null : payload;
      expect(new EventCache().record({ kind: 'user', ...event })).toEqual(
        encodeValue(userEventRecord, { Event: 'user', LTime, Name, Payload, Coalesce }),
      );
    }),
  );
});

it('so has an event at each width of its time and its payload, whatever came before', () => {
  const cache = new EventCache();
  const edges = [0, 1, 127, 128, 255, 256, 65_535, 65_536];
  for (const time of [...edges, 0x01020304, 2 ** 31, 2 ** 32 - 1, 2 ** 32]) {
    for (const [index, length] of edges.entries()) {
      const [name, coalesce] = [
        ['', 'a', 'a', '☃'.repeat(90)][index % 4] as string,
        index % 3 === 0,
      ];
      const payload = Uint8Array.from({ length }, (_, at) => at + 1);
      const Payload = length === 0 ? null : payload;
      const fields = { Event: 'user', LTime: time, Name: name, Payload, Coalesce: coalesce };
      const record = cache.record({ kind: 'user', time, name, payload, coalesce });
      expect(
        Buffer.compare(record, encodeValue(userEventRecord, fields)),
        `${time}, ${length}`,
      ).toBe(0);
    }
  }
});
