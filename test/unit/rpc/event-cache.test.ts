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
