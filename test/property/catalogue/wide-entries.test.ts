/**
 * After any changes, a current reader has all of an owner's services, and a reader before 0.3.0 has a correct subset.
 * No node mistakes that subset for the whole.
 */

import fc from 'fast-check';
import { expect, it } from 'vitest';

import { OwnerLog } from '../../../src/catalogue/owner-log.ts';
import type { OwnerDelta } from '../../../src/model/catalogue-message.ts';
import { codec } from '../../../src/wire/codec.ts';
import { MsgpackReader } from '../../../src/wire/msgpack-reader.ts';

const narrow = { recordBytesMax: 4, servicesPerNodeMax: 3, nodeBytesMax: 9 };

const change = fc.record({
  id: fc.constantFrom('a', 'b', 'c', 'd', 'e'),
  body: fc.option(fc.uint8Array({ minLength: 1, maxLength: 6 }), { freq: 3 }),
});
const step = fc.record({ changes: fc.array(change, { maxLength: 4 }), isRead: fc.boolean() });

function decoded(bytes: Uint8Array): OwnerDelta {
  const result = codec.decodeSerf(bytes);
  if (!result.ok || result.value.kind !== 'catalogue-deltas') throw new Error('no deltas');
  return result.value.deltas[0]!;
}

/** The message as a release before 0.3.0 reads it: without the sixth item of the delta. */
function withoutAppended(bytes: Uint8Array): Uint8Array {
  const deltaAt = 4;
  const reader = new MsgpackReader(bytes, deltaAt + 1);
  for (let item = 0; item < 5; item += 1) reader.skip();
  return bytes.slice(0, reader.position).with(deltaAt, 0x95);
}

function services(log: OwnerLog): Map<string, string> {
  const entries = log.since(undefined)?.entries ?? [];
  return new Map(entries.map(({ id, body }) => [id, String(body)]));
}

it('releases before 0.3.0 see a correct subset of a member’s large services, and later ones see all', () => {
  fc.assert(
    fc.property(fc.array(step, { maxLength: 20 }), (steps) => {
      const [owner, reader, older] = [1, 2, 3].map(() => new OwnerLog('o', 1)) as [
        OwnerLog,
        OwnerLog,
        OwnerLog,
      ];
      for (const { changes, isRead } of steps) {
        owner.change(changes, { time: 0, now: 0, narrow });
        const delta = isRead ? owner.since(reader.head) : undefined;
        if (delta === undefined) continue;
        const bytes = codec.encodeSerf({ kind: 'catalogue-deltas', deltas: [delta] });
        expect(bytes.length).toBe(
          codec.catalogueFrameBytes('catalogue-deltas', 1) + codec.deltaBytes(delta),
        );
        expect(decoded(bytes)).toEqual(delta);
        reader.apply(decoded(bytes), 0);
        const truth = services(owner);
        expect(services(reader)).toEqual(truth);

        const part = decoded(withoutAppended(bytes));
        older.apply(part, 0);
        const has = services(older);
        const hasNotice = has.delete('_folkmoot-wide');
        expect(part.isNarrowed ?? false).toBe(hasNotice);
        expect([...has].filter(([id, body]) => truth.get(id) !== body)).toEqual([]);
        expect(older.size.services).toBeLessThanOrEqual(narrow.servicesPerNodeMax);
        expect(older.size.bytes).toBeLessThanOrEqual(narrow.nodeBytesMax);
        // It lacks only what it has no room for.
        for (const { id, body } of owner.since(undefined)?.entries ?? []) {
          const size = body?.length ?? 0;
          const isTooLarge = size > narrow.recordBytesMax;
          const isFull =
            older.size.services === narrow.servicesPerNodeMax ||
            older.size.bytes + size > narrow.nodeBytesMax;
          expect(has.has(id)).toBe(has.has(id) ? !isTooLarge : !(isTooLarge || isFull));
        }
      }
    }),
  );
});
