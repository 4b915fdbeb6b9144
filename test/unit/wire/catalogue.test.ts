import { pack } from 'msgpackr';
import { describe, expect, it } from 'vitest';

import type {
  CatalogueEntry,
  CatalogueMessage,
  OwnerDelta,
} from '../../../src/model/messages/catalogue-message.ts';
import { codec } from '../../../src/wire/codec.ts';
import { limits } from '../../../src/wire/limits.ts';
import { fromHex, toHex } from '../../support/wire/vectors.ts';

const epoch = 1_700_000_000_000;
const epochHex = 'cf0000018bcfe56800';

const examples: readonly { name: string; message: CatalogueMessage; hex: string }[] = [
  {
    name: 'deltas: one set, one deletion, and the complete state of an owner that offers nothing',
    message: {
      kind: 'catalogue-deltas',
      deltas: [
        {
          owner: 'web-1',
          epoch,
          from: 4,
          to: 300,
          entries: [
            { id: 'api', version: 5, time: 9, body: Uint8Array.of(1, 2, 3) },
            { id: 'db', version: 300, time: 70_000, body: null },
          ],
        },
        { owner: 'b', epoch: 0, from: 0, to: 0, entries: [] },
      ],
    },
    hex:
      `c800 91 92 95 a57765622d31 ${epochHex} 04 cd012c 92` +
      `94 a3617069 01 09 a3010203 94 a26462 cd0127 ce00011170 c0` +
      '95 a162 00 00 00 90',
  },
  {
    name: 'a digest',
    message: { kind: 'catalogue-digest', hashes: new Uint8Array(128).fill(0xab) },
    hex: `c801 91 da0080 ${'ab'.repeat(128)}`,
  },
  {
    name: 'a notice',
    message: {
      kind: 'catalogue-notice',
      isReply: true,
      heads: [
        { owner: 'web-1', epoch, version: 300 },
        { owner: 'ö', epoch: 1, version: 0 },
      ],
    },
    hex: `c802 92 c3 92 93 a57765622d31 ${epochHex} cd012c 93 a2c3b6 01 00`,
  },
  {
    name: 'a pull',
    message: { kind: 'catalogue-pull', isComplete: false, heads: [] },
    hex: 'c803 92 c2 90',
  },
  {
    name: 'a request for outputs',
    message: { kind: 'check-outputs-request', id: 'api' },
    hex: 'c804 91 a3617069',
  },
  {
    name: 'outputs',
    message: { kind: 'check-outputs-reply', body: Uint8Array.of(0xff) },
    hex: 'c805 91 a1ff',
  },
  {
    name: 'outputs of nothing',
    message: { kind: 'check-outputs-reply', body: null },
    hex: 'c805 91 c0',
  },
];

/** A message as another implementation would write it, with any msgpack library. */
function foreign(kind: number, body: unknown): Uint8Array {
  return Buffer.concat([Buffer.of(200, kind), pack(body)]);
}

function entry(id: string, version: number): CatalogueEntry {
  return { id, version, time: 0, body: new Uint8Array(0) };
}

function reasonFor(bytes: Uint8Array): string {
  const decoded = codec.decodeSerf(bytes);
  return decoded.ok ? 'read' : decoded.reason;
}

describe('the codec of catalogue messages', () => {
  it.each(examples)(
    'writes the bytes that the protocol specifies for $name',
    ({ message, hex }) => {
      const bytes = fromHex(hex.replaceAll(' ', ''));
      expect(toHex(codec.encodeSerf(message))).toBe(toHex(bytes));
      expect(codec.decodeSerf(bytes)).toEqual({ ok: true, value: message });
    },
  );

  it.each(examples)('reports a message as truncated wherever it is cut: $name', ({ message }) => {
    const bytes = codec.encodeSerf(message);
    for (let end = 1; end < bytes.length; end += 1) {
      expect(reasonFor(bytes.subarray(0, end))).toBe('truncated');
    }
  });

  it('reads nil in place of an optional item as an absent item', () => {
    const delta = ['o', 7, 1, 3, [['a', 2, 0, Buffer.of(9)]]];
    const absent = codec.decodeSerf(foreign(0, [[delta]]));
    expect(absent).toMatchObject({ ok: true });
    expect(codec.decodeSerf(foreign(0, [[[...delta, null, 'later']], null, 'later']))).toEqual(
      absent,
    );
  });

  it('passes over what later versions append, at every level', () => {
    const hashes = new Uint8Array(128);
    const delta = [
      'o',
      7,
      1,
      3,
      [['a', 2, 0, Buffer.of(9), 'later', [1, [2]]]],
      [],
      { more: true },
    ];
    expect(codec.decodeSerf(foreign(0, [[delta], ['p'], 'later']))).toEqual({
      ok: true,
      value: {
        kind: 'catalogue-deltas',
        deltas: [
          {
            owner: 'o',
            epoch: 7,
            from: 1,
            to: 3,
            entries: [{ id: 'a', version: 3, time: 0, body: Uint8Array.of(9) }],
          },
        ],
        unsure: ['p'],
      },
    });
    expect(reasonFor(foreign(1, [Buffer.from(hashes), null, 1]))).toBe('read');
    expect(codec.decodeSerf(foreign(2, [false, [['o', 1, 2, null, 3]], 'x']))).toEqual({
      ok: true,
      value: {
        kind: 'catalogue-notice',
        isReply: false,
        heads: [{ owner: 'o', epoch: 1, version: 2 }],
      },
    });
    expect(reasonFor(foreign(3, [true, [], []]))).toBe('read');
    expect(reasonFor(foreign(4, ['a', 'b']))).toBe('read');
    expect(reasonFor(foreign(5, [null, 'b']))).toBe('read');
  });

  it('refuses kinds that it does not know as unknown, so that later versions may add some', () => {
    expect(reasonFor(Uint8Array.of(200, 6, 0x90))).toBe('unknown-type');
    expect(reasonFor(Uint8Array.of(200, 255))).toBe('unknown-type');
    expect(reasonFor(Uint8Array.of(200))).toBe('truncated');
  });

  const long = 'n'.repeat(256);
  const set = (id: string, step: number) => [id, step, 0, Buffer.of(1)];
  it.each<[string, number, unknown]>([
    ['a map in place of the array', 4, { 0: 'a' }],
    ['too few fields', 2, [true]],
    ['more fields than any version will have', 4, ['a', ...Array.from({ length: 64 }, () => 0)]],
    ['an owner without a name', 2, [true, [['', 1, 1]]]],
    ['an owner with a long name', 2, [true, [[long, 1, 1]]]],
    ['an owner of nil', 2, [true, [[null, 1, 1]]]],
    ['an id without a name', 4, ['']],
    ['an id that is too long', 4, [long]],
    ['a negative version', 2, [true, [['o', 1, -1]]]],
    ['a version beyond the safe integers', 2, [true, [['o', 1, 2n ** 53n]]]],
    ['an epoch beyond the safe integers', 2, [true, [['o', 2n ** 64n - 1n, 1]]]],
    ['an epoch of nil', 2, [true, [['o', null, 1]]]],
    ['a version with a fraction', 2, [true, [['o', 1, 1.5]]]],
    ['a digest that is too short', 1, [Buffer.alloc(127)]],
    ['a digest that is too long', 1, [Buffer.alloc(129)]],
    ['a digest of nil', 1, [null]],
    ['from after to', 0, [[['o', 1, 5, 4, []]]]],
    ['a version that does not rise', 0, [[['o', 1, 1, 9, [set('a', 1), set('b', 0)]]]]],
    ['a version after to', 0, [[['o', 1, 1, 3, [set('a', 3)]]]]],
    [
      'a version beyond the safe integers within a delta',
      0,
      [[['o', 1, 1, 9, [set('a', 2 ** 53 - 1)]]]],
    ],
    ['an id twice', 0, [[['o', 1, 1, 9, [set('a', 1), set('b', 1), set('a', 1)]]]]],
    ['a deletion in a complete state', 0, [[['o', 1, 0, 9, [['a', 1, 0, null]]]]]],
    ['a body that is too long', 0, [[['o', 1, 0, 9, [['a', 1, 0, Buffer.alloc(4097)]]]]]],
    ['a body that is a list', 0, [[['o', 1, 0, 9, [['a', 1, 0, [1, 2]]]]]]],
    ['an entry of too few fields', 0, [[['o', 1, 0, 9, [['a', 1, 0]]]]]],
    ['outputs that are too long', 5, [Buffer.alloc(limits.catalogueOutputsBytesMax + 1)]],
  ])('refuses %s', (_, kind, body) => {
    expect(reasonFor(foreign(kind, body))).toBe('malformed');
  });

  it('refuses counts above the limits before it reads any item', () => {
    // array32 headers with nothing behind them: an honest reader of counts would say "truncated".
    expect(reasonFor(fromHex('c80091dd00010001'))).toBe('malformed');
    expect(reasonFor(fromHex('c80292c3dd00010001'))).toBe('malformed');
    expect(reasonFor(fromHex('c800919195a16f010009dd00000801'))).toBe('malformed');
    expect(reasonFor(fromHex('c80591dbffffffff'))).toBe('malformed');
  });

  it('refuses more entries in one message than the limit, though each delta has few enough', () => {
    const perDelta = limits.catalogueEntriesMax;
    const entries = Array.from({ length: perDelta }, (_, index) => entry(`${index}`, index + 1));
    const delta = (owner: number): OwnerDelta => ({
      owner: `${owner}`,
      epoch: 1,
      from: 0,
      to: perDelta,
      entries,
    });
    const deltas = Array.from({ length: 128 }, (_, index) => delta(index));
    const full = codec.encodeSerf({ kind: 'catalogue-deltas', deltas });
    expect(reasonFor(full)).toBe('read');
    const more = [...deltas, { ...delta(128), entries: [entry('x', 1)] }];
    expect(() => codec.encodeSerf({ kind: 'catalogue-deltas', deltas: more })).toThrow(RangeError);
    // The same by hand: array16 of one more, and the one more appended.
    const single = codec.encodeSerf({ kind: 'catalogue-deltas', deltas: more.slice(128) });
    const forged = Buffer.concat([full, single.subarray(4)]);
    forged[5] = 129;
    expect(toHex(forged.subarray(2, 6))).toBe('91dc0081');
    expect(reasonFor(forged)).toBe('malformed');
  });

  it.each<[string, CatalogueMessage]>([
    [
      'a nameless owner',
      { kind: 'catalogue-pull', isComplete: true, heads: [{ owner: '', epoch: 1, version: 1 }] },
    ],
    [
      'a fraction',
      { kind: 'catalogue-pull', isComplete: true, heads: [{ owner: 'a', epoch: 1, version: 0.5 }] },
    ],
    ['a digest of another size', { kind: 'catalogue-digest', hashes: new Uint8Array(64) }],
    ['an id that is too long in UTF-8', { kind: 'check-outputs-request', id: 'ö'.repeat(128) }],
    [
      'a deletion in a complete state',
      {
        kind: 'catalogue-deltas',
        deltas: [
          {
            owner: 'a',
            epoch: 1,
            from: 0,
            to: 1,
            entries: [{ id: 'a', version: 1, time: 0, body: null }],
          },
        ],
      },
    ],
    [
      'a change that its delta does not reach',
      {
        kind: 'catalogue-deltas',
        deltas: [{ owner: 'a', epoch: 1, from: 0, to: 1, entries: [entry('a', 2)] }],
      },
    ],
  ])('never sends %s', (_, message) => {
    expect(() => codec.encodeSerf(message)).toThrow(RangeError);
    // What a half-written message left behind does not show in the next.
    expect(toHex(codec.encodeSerf({ kind: 'check-outputs-request', id: 'a' }))).toBe('c80491a161');
  });

  it('takes about twelve bytes and the name for a head', () => {
    const head = { owner: 'web-1', epoch, version: 300 };
    expect(codec.headBytes(head)).toBe(1 + 6 + 9 + 3);
  });
});
