/** Messages of the catalogue and service records, as fast-check generates them. */

import * as fc from 'fast-check';

import type {
  CatalogueMessage,
  OwnerDelta,
  OwnerHead,
} from '../../../src/model/messages/catalogue-message.ts';
import type {
  CheckOutput,
  CheckStatus,
  ServiceRecord,
} from '../../../src/model/services/service.ts';
import { recordOf } from '../../support/fakes/service-record.ts';

/** Counts around the sizes that msgpack tells apart. */
const count = fc.oneof(
  fc.constantFrom(0, 1, 127, 128, 255, 256, 65_535, 65_536, 2 ** 32 - 1, 2 ** 32),
  fc.nat({ max: 1000 }),
  fc.maxSafeNat(),
);
const step = fc.oneof(fc.integer({ min: 1, max: 400 }), fc.constantFrom(65_536, 2 ** 32));
const name = fc.oneof(
  fc.string({ minLength: 1, maxLength: 40 }),
  fc.string({ minLength: 1, maxLength: 20, unit: 'grapheme-composite' }),
  fc.constantFrom('n'.repeat(31), 'n'.repeat(32), 'n'.repeat(255), '__proto__'),
);
const text = fc.string({ maxLength: 40, unit: 'grapheme-composite' });
const body = fc.oneof(
  fc.uint8Array({ maxLength: 300 }),
  fc.constantFrom(0, 31, 32, 4096).map((length) => new Uint8Array(length).fill(7)),
);

const head: fc.Arbitrary<OwnerHead> = fc.record({ owner: name, epoch: count, version: count });

const delta: fc.Arbitrary<OwnerDelta> = fc
  .record({
    owner: name,
    epoch: count,
    from: fc.oneof(fc.constant(0), fc.nat({ max: 2 ** 31 - 1 })),
    beyond: fc.oneof(fc.constant(0), step),
    changes: fc.uniqueArray(
      fc.record({ id: name, step, time: count, body: fc.option(body, { nil: null, freq: 3 }) }),
      { selector: ({ id }) => id, maxLength: 20 },
    ),
  })
  .map(({ owner, epoch, from, beyond, changes }) => {
    let version = from;
    const entries = changes.map((change) => {
      version += change.step;
      const bytes = from === 0 ? (change.body ?? new Uint8Array(0)) : change.body;
      return { id: change.id, version, time: change.time, body: bytes };
    });
    return { owner, epoch, from, to: version + beyond, entries };
  });

export const catalogueMessage: fc.Arbitrary<CatalogueMessage> = fc.oneof(
  fc.record({
    kind: fc.constant('catalogue-deltas' as const),
    deltas: fc.array(delta, { maxLength: 20 }),
  }),
  fc.record(
    {
      kind: fc.constant('catalogue-digest' as const),
      hashes: fc.uint8Array({ minLength: 128, maxLength: 128 }),
      current: fc.uint8Array({ minLength: 128, maxLength: 128 }),
    },
    { requiredKeys: ['kind', 'hashes'] },
  ),
  fc.record({
    kind: fc.constant('catalogue-notice' as const),
    isReply: fc.boolean(),
    heads: fc.array(head, { maxLength: 40 }),
  }),
  fc.record({
    kind: fc.constant('catalogue-pull' as const),
    isComplete: fc.boolean(),
    heads: fc.array(head, { maxLength: 40 }),
  }),
  fc.record({ kind: fc.constant('check-outputs-request' as const), id: name }),
  fc.record({
    kind: fc.constant('check-outputs-reply' as const),
    body: fc.option(body, { nil: null }),
  }),
);

const status = fc.constantFrom<CheckStatus[]>('passing', 'warning', 'critical');

export const serviceRecord: fc.Arbitrary<ServiceRecord> = fc
  .record({
    service: fc.stringMatching(/^[a-z0-9]([a-z0-9-]{0,20}[a-z0-9])?$/),
    id: name,
    address: fc.oneof(fc.constant(''), fc.ipV4(), fc.ipV6(), fc.domain({ size: 'small' })),
    port: fc.nat({ max: 65_535 }),
    tags: fc.array(text, { maxLength: 6 }),
    meta: fc.array(fc.tuple(text, text), { maxLength: 6 }).map((pairs) => new Map(pairs)),
    weight: fc.nat({ max: 65_535 }),
    zone: text,
    mode: fc.constantFrom('serving', 'draining', 'maintenance'),
    checks: fc.array(fc.record({ name: text, status }), { maxLength: 6 }),
  })
  .map((fields) => recordOf(fields.service, fields));

export const checkOutput: fc.Arbitrary<CheckOutput> = fc.record({
  name: text,
  status,
  kind: fc.constantFrom('http', 'tcp', 'script'),
  output: fc.string({ maxLength: 300, unit: 'grapheme-composite' }),
  ranAt: fc.option(fc.maxSafeNat(), { nil: undefined }),
  tookMs: fc.nat({ max: 100_000 }),
});
