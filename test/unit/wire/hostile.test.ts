/** Folkmoot survives the inputs that crash a Go process, and never sends them. */
// @module-tag long

import { describe, expect, it } from 'vitest';

import type { Query } from '../../../src/model/messages/serf-message.ts';
import { codec } from '../../../src/wire/codec.ts';
import { Keyring } from '../../../src/wire/keyring.ts';
import { limits } from '../../../src/wire/limits.ts';
import { openPacket, sealPacket } from '../../../src/wire/packet.ts';
import { sealStream, sealStreamBytes, StreamReader } from '../../../src/wire/stream.ts';
import type { StreamRead } from '../../../src/wire/stream.ts';
import { fromHex } from '../../support/wire/vectors.ts';

const plain = { keyring: undefined, label: '' };
const keyring = new Keyring([new Uint8Array(16)]);
const nothing = new Uint8Array(0);
const query: Query = {
  kind: 'query',
  time: 1,
  id: 2,
  address: fromHex('7f000001'),
  port: 7946,
  sourceNode: 'a',
  filters: null,
  flags: 0,
  relayFactor: 0,
  timeoutNs: 1,
  name: 'n',
  payload: null,
};

describe('input that crashes a Go process', () => {
  it('an empty part in a compound: is dropped alone, and never written', () => {
    const bytes = fromHex('07030009000000090b81a55365714e6f010b81a55365714e6f02');
    expect(openPacket(bytes, plain)).toMatchObject({
      messages: [{ sequence: 1 }, { sequence: 2 }],
      drops: ['empty'],
    });
    expect(() => codec.compound([Uint8Array.of(8), nothing])).toThrow(RangeError);
  });

  it('a packet with nothing inside: is dropped, and never written', () => {
    expect(openPacket(fromHex('0982a4416c676f00a3427566a3000302'), plain).drops).toEqual(['empty']);
    expect(openPacket(fromHex('0c00000000'), plain).drops).toEqual(['empty']);
    // An envelope of an empty text under a key of 16 zeros and a nonce of 12.
    const envelope = fromHex('0100000000000000000000000058e2fccefa7e3061367f1d57a4e7455a');
    expect(openPacket(envelope, { keyring, label: '' }).drops).toEqual(['empty']);
    for (const security of [plain, { keyring, label: '' }]) {
      for (const compression of [true, false]) {
        for (const checksum of [true, false]) {
          const seal = () => sealPacket(nothing, { security, compression, checksum });
          expect(seal).toThrow(RangeError);
        }
      }
    }
  });

  it('a compressed stream with nothing inside: fails, and is never written', () => {
    const reader = new StreamReader({ security: plain, isDialer: false });
    expect(reader.push(fromHex('0982a4416c676f00a3427566a3000302'))).toMatchObject({
      kind: 'failed',
      reason: 'empty',
    });
    const options = { security: plain, compression: true, isDialer: true };
    expect(() => sealStreamBytes(nothing, options)).toThrow(RangeError);
  });

  it('a push/pull with a negative number of nodes: fails', () => {
    const reader = new StreamReader({ security: plain, isDialer: false });
    expect(reader.push(fromHex('0681a54e6f646573ff'))).toMatchObject({ reason: 'malformed' });
  });

  it('a query with an empty filter: is not read, so not passed on, and never written', () => {
    expect(() => codec.encodeSerf({ ...query, filters: [nothing] })).toThrow(RangeError);
    for (const element of ['a0', 'c0', 'c400', '90']) {
      const bytes = fromHex(`0481a746696c7465727391${element}`);
      expect(codec.decodeSerf(bytes), element).toEqual({ ok: false, reason: 'malformed' });
    }
    expect(codec.matchesFilters([nothing], { name: 'a', tags: new Map() })).toBe(false);
  });

  it('a key query without payload: is not read, so not passed on, and never written', () => {
    for (const name of ['_serf_install-key', '_serf_use-key', '_serf_remove-key']) {
      for (const payload of [null, nothing]) {
        expect(() => codec.encodeSerf({ ...query, name, payload })).toThrow(RangeError);
      }
      const good = codec.encodeSerf({ ...query, name, payload: Uint8Array.of(7) });
      expect(codec.decodeSerf(good).ok).toBe(true);
      const bad = Buffer.from(codec.encodeSerf({ ...query, name: name.replace('_serf', '-serf') }));
      bad.write('_', bad.indexOf('-serf'));
      expect(codec.decodeSerf(bad)).toEqual({ ok: false, reason: 'malformed' });
    }
    // Listing keys needs none.
    expect(codec.decodeSerf(codec.encodeSerf({ ...query, name: '_serf_list-keys' })).ok).toBe(true);
  });

  it('any of these inside a relay: is not forwarded', () => {
    const wrap = (message: Uint8Array) =>
      codec.encodeSerf({
        kind: 'relay',
        destinationAddress: fromHex('7f000001'),
        destinationPort: 1,
        destinationZone: '',
        destinationName: 'a',
        message,
      });
    const bad = fromHex('0481a746696c7465727391a0');
    expect(codec.decodeSerf(wrap(codec.encodeSerf(query))).ok).toBe(true);
    expect(codec.decodeSerf(wrap(bad)).ok).toBe(false);
    expect(codec.decodeSerf(wrap(wrap(bad))).ok).toBe(false);
    expect(codec.decodeSerf(wrap(wrap(codec.encodeSerf(query)))).ok).toBe(true);
    expect(codec.decodeSerf(wrap(wrap(wrap(wrap(bad)))))).toEqual({
      ok: false,
      reason: 'too-nested',
    });
    expect(() => wrap(nothing)).toThrow(RangeError);
  });
});

const text = (name: string): Buffer => Buffer.from([0xa0 | name.length, ...Buffer.from(name)]);

describe('a few bytes that would expand to a huge message', () => {
  const count = 1_000_000;
  const array = Buffer.from([0xdd, 0, 0x0f, 0x42, 0x40]);
  const state = (field: string, item: number): Uint8Array =>
    Buffer.concat([Buffer.of(2, 0x81), text(field), array, Buffer.alloc(count, item)]);

  it.each([
    { what: 'events that are nil', bytes: state('Events', 0xc0) },
    { what: 'events that say nothing', bytes: state('Events', 0x80) },
    { what: 'members that have left and have no name', bytes: state('LeftMembers', 0xc0) },
    {
      what: 'a payload as a list of numbers',
      bytes: Buffer.concat([Buffer.of(3, 0x81), text('Payload'), array, Buffer.alloc(count, 1)]),
    },
  ])('$what: are not read', ({ bytes }) => {
    expect(codec.decodeSerf(bytes)).toEqual({ ok: false, reason: 'too-large' });
  });

  it('nodes of an unfinished push/pull: are read once all of it is there', () => {
    const header = [Buffer.of(6, 0x81), text('Nodes'), Buffer.of(2)];
    const noNode = Buffer.concat([Buffer.of(0x81), text('State'), text('x')]);
    const reader = new StreamReader({ security: plain, isDialer: false });
    expect(reader.push(Buffer.concat([...header, noNode])).kind).toBe('more');
    expect(reader.push(noNode)).toMatchObject({ kind: 'failed', reason: 'malformed' });
  });
});

// Some take tens of megabytes, on cores that other tests want too.
describe('streams that decompress to a large size', { timeout: 60_000 }, () => {
  const state = (size: number, fill: number): Uint8Array =>
    sealStream(
      { kind: 'push-pull', join: true, nodes: [], userState: new Uint8Array(size).fill(fill) },
      { security: plain, compression: true, isDialer: true },
    );
  const userStateOf = (read: StreamRead): Uint8Array => {
    if (read.kind !== 'message' || read.message.kind !== 'push-pull') throw new Error(read.kind);
    return read.message.userState;
  };
  const open = () => new StreamReader({ security: plain, isDialer: false });

  it('use the memory of one, if each is released before the next', () => {
    const memory = new Set<ArrayBufferLike>();
    const bomb = state(5_000_000, 1);
    for (let count = 0; count < 20; count += 1) {
      const reader = open();
      memory.add(userStateOf(reader.push(bomb)).buffer);
      reader.release();
    }
    // A collection in between may take it away.
    expect(memory.size).toBeLessThan(5);
  });

  it('leave their memory to the next one if they decompress beyond the limit', () => {
    const security = plain;
    const bomb = sealStreamBytes(new Uint8Array(limits.streamBytesMax), {
      security,
      compression: true,
      isDialer: true,
    });
    const announced = open();
    const before = userStateOf(announced.push(state(limits.streamUserBytesMax, 1))).buffer;
    announced.release();
    const packet = sealPacket(codec.encode({ kind: 'user', payload: new Uint8Array(500) }), {
      security,
      compression: true,
      checksum: false,
    });
    const [first] = openPacket(packet, security).messages;
    expect(open().push(bomb).kind).toBe('failed');
    openPacket(
      sealPacket(new Uint8Array(600).fill(8), { security, compression: true, checksum: false }),
      security,
    );
    expect(first).toEqual({ kind: 'user', payload: new Uint8Array(500) });
    const after = userStateOf(open().push(state(1000, 2))).buffer;
    expect(after.byteLength).toBeGreaterThanOrEqual(before.byteLength);
  });

  it('do not overwrite a buffer that was not released', () => {
    const first = userStateOf(open().push(state(10_000, 1)));
    const reader = open();
    reader.push(state(10_000, 2));
    reader.release();
    expect(userStateOf(open().push(state(20_000, 3)))).toEqual(new Uint8Array(20_000).fill(3));
    expect(first).toEqual(new Uint8Array(10_000).fill(1));
  });

  it('are refused before their nodes are read, if they announce more nodes than their bytes can hold', () => {
    const header = [Buffer.of(6, 0x81), text('Nodes'), Buffer.of(0xcd, 0x75, 0x30)];
    const message = Buffer.concat([...header, Buffer.alloc(30_000, 0xc0)]);
    const read = (compression: boolean) =>
      open().push(sealStreamBytes(message, { security: plain, compression, isDialer: true }));
    expect(read(true)).toMatchObject({ kind: 'failed', reason: 'too-large' });
    expect(read(false)).toMatchObject({ message: { nodes: { length: 30_000 } } });
  });

  it('cannot be read again after their memory is released', () => {
    const reader = open();
    reader.push(state(10, 1));
    reader.release();
    expect(reader.push(Uint8Array.of(1))).toMatchObject({ kind: 'failed' });
  });

  it('may be a state as large as memberlist lets it be, of tens of thousands of members', () => {
    const nodes = Array.from({ length: 30_000 }, (_, index) => ({
      name: `node-${index}`,
      address: Uint8Array.of(10, 0, index >> 8, index & 0xff),
      port: 7946,
      // Half of them say nothing of themselves: nothing packs better.
      meta: codec.encodeTags(
        index % 2 === 0 ? new Map() : new Map([['role', `web-${index}`.padEnd(200, 'x')]]),
      ),
      incarnation: index,
      state: 0,
      versions: Uint8Array.of(1, 5, 2, 2, 5, 4),
    }));
    const userState = new Uint8Array(limits.streamUserBytesMax).fill(7);
    const message = { kind: 'push-pull', join: false, nodes, userState } as const;
    for (const security of [plain, { keyring, label: '' }]) {
      const bytes = sealStream(message, { security, compression: true, isDialer: true });
      const read = new StreamReader({ security, isDialer: false }).push(bytes);
      expect(Buffer.compare(userStateOf(read), userState)).toBe(0);
      expect(read).toMatchObject({ message: { nodes: { length: nodes.length } } });
    }
  });
});
