import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import type { OwnerDelta } from '../../../../src/model/messages/catalogue-message.ts';
import type { Member } from '../../../../src/model/members/member.ts';
import { ownVersions } from '../../../../src/model/members/versions.ts';
import { decodeText } from '../../../../src/wire/text.ts';
import { packEvents, unpackEvents } from '../../../../src/workers/channel/packed-events.ts';
import type { PackedEvents } from '../../../../src/workers/channel/packed-events.ts';
import { PortCodec, ThreadCodec } from '../../../../src/workers/channel/port-codec.ts';
import type { ToHost, Batch } from '../../../../src/workers/channel/port-protocol.ts';

const member: Member = {
  name: '__proto__',
  ip: '::ffff:10.0.0.1',
  port: 7946,
  tags: new Map([
    ['__proto__', 'constructor'],
    ['naïve', '🏔'],
  ]),
  status: 'suspect',
  nodeState: 'suspect',
  memberState: 'alive',
  incarnation: 2 ** 32 - 1,
  statusTime: Number.MAX_SAFE_INTEGER,
  versions: ownVersions,
  nodeStateSince: 1_700_000_000_000.125,
  goneSince: undefined,
  meta: Uint8Array.of(255, 0, 1),
};

const batch: Batch = {
  kind: 'batch',
  number: 3,
  checkpoint: { members: [member], memberTime: 1, eventTime: 2 ** 40, queryTime: 3 },
  facts: [
    {
      kind: 'node-joined',
      name: 'a',
      at: 0.5,
      cause: { kind: 'gossip', via: '[::1]:7946' },
      incarnation: 0,
      address: { ip: '::1', port: 1 },
      meta: new Uint8Array(0),
      tags: new Map(),
      versions: ownVersions,
    },
    { kind: 'member-failed', name: 'a', at: 1, cause: { kind: 'consequence' } },
  ],
  messages: [
    {
      facts: 1,
      message: { kind: 'query-progress', id: 1, from: 'b', payload: undefined },
    },
  ],
  clocks: { memberTime: 1, eventTime: 2, queryTime: 3 },
  registry: undefined,
  answers: [
    {
      id: 1,
      result: { ok: false, error: { code: 'ERR_STATE', message: 'm', details: { state: 'left' } } },
    },
    { id: 2, result: { ok: true, value: { kind: 'leave', complete: true } } },
  ],
  notes: [{ level: 'warn', text: 't', fields: { count: 1, error: new Error('why') } }],
  nameLost: undefined,
};

describe('the codec of the port', () => {
  it('carries a batch unchanged: maps, bytes, undefined values and numbers of any size', () => {
    const carried = new PortCodec().decode(new PortCodec().encode(batch));
    expect(carried).toStrictEqual(batch);
  });

  it('encodes each message independently of the others', () => {
    const [encoder, decoder] = [new PortCodec(), new PortCodec()];
    const messages: readonly ToHost[] = [
      batch,
      { kind: 'started', bound: { ip: '::1', port: 1 }, advertised: { ip: '::1', port: 2 } },
      { ...batch, checkpoint: undefined, facts: [] },
    ];
    const encoded = messages.map((message) => encoder.encode(message));
    expect(decoder.decode(encoded[2] as Uint8Array)).toStrictEqual(messages[2]);
    expect(new PortCodec().decode(encoded[1] as Uint8Array)).toStrictEqual(messages[1]);
  });

  it('keeps no message alive by the bytes of a member', () => {
    const carried = new PortCodec().decode(new PortCodec().encode(batch)) as Batch;
    const meta = carried.checkpoint?.members[0]?.meta;
    expect(meta?.buffer.byteLength).toBe(3);
    expect(meta?.constructor).toBe(Uint8Array);
  });
});

describe('a sequential codec', () => {
  const ends = <T>() =>
    [new PortCodec<T>({ sequential: true }), new PortCodec<T>({ sequential: true })] as const;

  it('sends the keys of a batch only once', () => {
    const [encoder] = ends<Batch>();
    const hasKey = (): boolean => Buffer.from(encoder.encode(batch)).includes('nameLost');
    expect([hasKey(), hasKey()]).toEqual([true, false]);
  });

  it('carries more kinds of objects than it can remember', async () => {
    const [encoder, decoder] = ends<Batch>();
    await fc.assert(
      fc.property(fc.array(fc.nat(200), { maxLength: 80, size: 'max' }), (kinds) => {
        const notes = kinds.map(
          (kind) => ({ level: 'warn', text: 't', fields: { [`key${kind}`]: { kind } } }) as const,
        );
        const sent = { ...batch, notes: [...batch.notes, ...notes] };
        expect(decoder.decode(encoder.encode(sent))).toStrictEqual(sent);
      }),
    );
  });

  it('gives each payload its own memory', () => {
    const [encoder, decoder] = ends<Uint8Array[]>();
    const payloads = [
      Uint8Array.of(1, 2, 3).subarray(1),
      new Uint8Array(0),
      new Uint8Array(300).fill(7),
    ];
    const carried = decoder.decode(encoder.encode(payloads));
    expect(carried).toStrictEqual(payloads);
    expect(carried.map(({ buffer }) => buffer.byteLength)).toEqual([2, 0, 300]);
  });
});

describe("the codec of the engine's thread", () => {
  const texts = fc
    .uint8Array({ maxLength: 100, size: 'max' })
    .map((bytes) => decodeText(bytes, 0, bytes.length));
  const examples: [string][] = [['caf\udce9'], [`\ufeff${'a'.repeat(70)}`]];

  const event = { time: 1, name: 'e', payload: Uint8Array.of(1), coalesce: false, at: 1 };
  const messages = [{ facts: 0, message: { kind: 'user-event', event } }] as const;

  it.each<[string, boolean, Partial<Batch>]>([
    ['facts', true, {}],
    ['user events', false, { facts: [], messages }],
    ['only answers', true, { facts: [] }],
    ['facts and messages', true, { messages }],
    ['facts and notes', true, { notes: batch.notes }],
    ['a checkpoint', true, { checkpoint: batch.checkpoint }],
    ['services', true, { registry: { catalogue: [], expiries: [], runs: [], replies: [] } }],
  ])('carries %s through a port (as msgpack: %s)', (_, isMsgpack, content) => {
    const sent = { ...batch, checkpoint: undefined, messages: [], notes: [], ...content };
    const posted = structuredClone(new ThreadCodec().encode(sent));
    expect(posted instanceof Uint8Array).toBe(isMsgpack);
    expect(new ThreadCodec().decode(posted)).toStrictEqual(sent);
  });

  it('replaces invalid UTF-8 in the catalogue', () => {
    const catalogue = [{ owner: 'caf\udce9' } as OwnerDelta];
    const registry = { catalogue, expiries: [], runs: [], replies: [] };
    const carried = new ThreadCodec().decode(new ThreadCodec().encode({ ...batch, registry }));
    expect((carried as Batch).registry?.catalogue[0]?.owner).toMatch(/^caf\ufffd+$/);
  });

  it.each<[string, (text: string) => Partial<Member>]>([
    ['a name', (name) => ({ name })],
    ['the key of a tag', (key) => ({ tags: new Map([[key, '"']]) })],
    ['the value of a tag', (value) => ({ tags: new Map([['key', value]]) })],
  ])('carries any bytes in %s, and the rest of the batch with them', async (_, change) => {
    const [encoder, decoder] = [new ThreadCodec(), new ThreadCodec()];
    await fc.assert(
      fc.property(texts, (text) => {
        const members = [{ ...member, ...change(text) }];
        const sent = { ...batch, checkpoint: { ...batch.clocks, members } };
        expect(decoder.decode(encoder.encode(sent))).toStrictEqual(sent);
      }),
      { examples },
    );
  });
});

describe('a batch of user events', () => {
  const payloads = [
    Uint8Array.of(1, 2, 3).subarray(1),
    new Uint8Array(0),
    new Uint8Array(300).fill(7),
  ];
  const events: Batch = {
    ...batch,
    checkpoint: undefined,
    facts: [],
    notes: [],
    nameLost: undefined,
    messages: payloads.map((payload, time) => {
      const event = { time, name: `☃ ${time}`, payload, coalesce: time === 1, at: 0.5 + time };
      return { facts: 0, message: { kind: 'user-event', event } };
    }),
  };

  it('keeps names that repeat or are empty', () => {
    const messages = ['', 'a', 'a', '', '', 'b', 'a'].map((name, time) => {
      const event = { time, name, payload: Uint8Array.of(time), coalesce: false, at: 1 };
      return { facts: 0, message: { kind: 'user-event', event } } as const;
    });
    const sent = { ...events, messages };
    expect(unpackEvents(structuredClone(packEvents(sent)) as PackedEvents)).toEqual(sent);
  });

  it('arrives unchanged, and each payload has its own memory', () => {
    const carried = unpackEvents(structuredClone(packEvents(events)) as PackedEvents);
    expect(carried).toEqual(events);
    const sizes = carried.messages.map(
      ({ message }) => message.kind === 'user-event' && message.event.payload.buffer.byteLength,
    );
    expect(sizes).toEqual([2, 0, 300]);
  });

  it.each<Partial<Batch>>([
    { checkpoint: batch.checkpoint },
    { facts: batch.facts },
    { notes: batch.notes },
    { registry: { catalogue: [], expiries: [], runs: [], replies: [] } },
    { nameLost: { matching: 1, responses: 3 } },
    { messages: [...events.messages, { facts: 0, message: { kind: 'paused', forMs: 1, at: 1 } }] },
  ])('is not packed if it has other outputs (%#)', (other) => {
    expect(packEvents({ ...events, ...other })).toBeUndefined();
  });
});
