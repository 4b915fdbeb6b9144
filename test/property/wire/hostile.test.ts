/** No decoder throws or takes long on random bytes, or on damaged copies of recorded messages. */
// @module-tag long

import { readFileSync } from 'node:fs';

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { codec } from '../../../src/wire/codec.ts';
import { Keyring } from '../../../src/wire/keyring.ts';
import { limits } from '../../../src/wire/limits.ts';
import { openPacket, sealPacket } from '../../../src/wire/packet.ts';
import { sealStreamBytes, StreamReader } from '../../../src/wire/stream.ts';
import { cases } from '../../support/runner/cases.ts';
import { cpuTimeMs } from '../../support/machine/cpu-time.ts';

const plain = { keyring: undefined, label: '' };
const closed = { keyring: new Keyring([new Uint8Array(32).fill(5)]), label: 'blue' };

/** Longer than this for one input would be a hang; the machine may be busy. */
const inputMsMax = 500;

function loadHex(file: string, fields: readonly string[]): Uint8Array[] {
  const url = new URL(`../../vectors/${file}.jsonl`, import.meta.url);
  return readFileSync(url, 'utf8')
    .split('\n')
    .filter((line) => line !== '')
    .flatMap((line) => {
      const record = JSON.parse(line) as Record<string, unknown>;
      return fields.map((field) => record[field]).filter((hex) => typeof hex === 'string');
    })
    .map((hex) => Uint8Array.from(Buffer.from(hex, 'hex')))
    .filter((bytes) => bytes.length > 0 && bytes.length < 5000);
}

const seeds = [
  ...loadHex('memberlist-messages', ['hex']),
  ...loadHex('memberlist-compound', ['hex']),
  ...loadHex('memberlist-packets', ['hex', 'innerHex']).filter((_, index) => index % 7 === 0),
  ...loadHex('memberlist-streams', ['hex']).filter((_, index) => index % 5 === 0),
  ...loadHex('capture-plain', ['hex']),
  ...loadHex('tcp-ping', ['requestHex', 'replyHex']),
  ...loadHex('lzw-decode-edge', ['lzwHex']),
];
const serfSeeds = [
  ...loadHex('serf-messages', ['hex']),
  ...loadHex('serf-relay', ['hex']),
  ...loadHex('serf-filters', ['hex']),
  ...loadHex('serf-tags', ['hex']),
  ...loadHex('serf-push-pull-live', ['hex']),
];

interface Change {
  readonly kind: 'set' | 'cut' | 'insert' | 'repeat';
  readonly at: number;
  readonly value: number;
}

const change: fc.Arbitrary<Change> = fc.record({
  kind: fc.constantFrom('set', 'set', 'set', 'cut', 'insert', 'repeat'),
  at: fc.nat({ max: 5000 }),
  // Headers of msgpack and type bytes do more harm than other values.
  value: fc.oneof(
    fc.nat({ max: 255 }),
    fc.nat({ max: 13 }),
    fc.integer({ min: 0xc0, max: 0xdf }),
    fc.constantFrom(0x80, 0x8f, 0x90, 0x9f, 0xff, 0x7f),
  ),
});

function damage(seed: Uint8Array, changes: readonly Change[]): Uint8Array {
  let bytes = [...seed];
  for (const { kind, at, value } of changes) {
    const index = at % (bytes.length + 1);
    if (kind === 'set') bytes[Math.min(index, bytes.length)] = value;
    else if (kind === 'cut') bytes = bytes.slice(0, index);
    else if (kind === 'insert') bytes.splice(index, 0, value);
    else bytes.splice(index, 0, ...bytes.slice(index, index + value));
  }
  return Uint8Array.from(bytes);
}

const damaged = (from: readonly Uint8Array[]) =>
  fc
    .tuple(fc.nat({ max: from.length - 1 }), fc.array(change, { minLength: 1, maxLength: 6 }))
    .map(([index, changes]) => damage(from[index] ?? new Uint8Array(0), changes));
const someDamaged = damaged(seeds).filter((bytes) => bytes.length > 0);
const junk = fc.uint8Array({ maxLength: 600 });

/** Reads a packet and all that is in it; returns whether there was a message. */
function readPacket(bytes: Uint8Array): boolean {
  let isRead = false;
  for (const security of [plain, closed]) {
    const { messages, drops } = openPacket(bytes, security);
    isRead ||= messages.length > 0;
    expect(messages.length + drops.length).toBeLessThanOrEqual(limits.packetPartsMax + 1);
    for (const message of messages) {
      // What was read can be written, unless it is what must not be.
      codec.encode(message);
      if (message.kind === 'user') readSerf(message.payload);
    }
  }
  return isRead;
}

/** Returns whether it is a message. */
function readSerf(bytes: Uint8Array): boolean {
  const read = codec.decodeSerf(bytes);
  if (read.ok) codec.encodeSerf(read.value);
  codec.readMeta(bytes);
  codec.matchesFilters([bytes], { name: 'node-a', tags: new Map([['role', 'web']]) });
  return read.ok;
}

/** Returns whether there is a message. */
function readStream(bytes: Uint8Array): boolean {
  let isRead = false;
  for (const security of [plain, closed]) {
    for (const isDialer of [true, false]) {
      const whole = new StreamReader({ security, isDialer });
      whole.push(bytes);
      const inPieces = new StreamReader({ security, isDialer });
      for (let at = 0; at < bytes.length; at += 3) inPieces.push(bytes.subarray(at, at + 3));
      // However it is cut, it is the same message, or fails for the same reason.
      const result = whole.end();
      expect(inPieces.end()).toEqual(result);
      isRead ||= result.kind === 'message';
    }
  }
  return isRead;
}

/** Reads generated bytes, each in time, and returns in which share of them there was a message. */
async function shareRead(
  inputs: fc.Arbitrary<Uint8Array>,
  read: (bytes: Uint8Array) => boolean,
  numRuns: number,
): Promise<number> {
  let found = 0;
  await fc.assert(
    fc.property(inputs, (bytes) => {
      const started = cpuTimeMs();
      if (read(bytes)) found += 1;
      expect(cpuTimeMs() - started).toBeLessThan(inputMsMax);
    }),
    { numRuns: cases(numRuns) },
  );
  return found / cases(numRuns);
}

describe('no decoder throws on untrusted bytes', () => {
  it('in random packets', async () => {
    expect(await shareRead(junk, readPacket, 5000)).toBeLessThan(0.1);
  });

  it('in damaged copies of real packets', async () => {
    expect(await shareRead(damaged(seeds), readPacket, 10_000)).toBeGreaterThan(0.1);
  });

  it('in damaged messages inside valid encrypted, compressed or compound packets', async () => {
    const folds = fc.array(fc.boolean(), { maxLength: 3 });
    const packets = fc.tuple(someDamaged, folds).map(([bytes, steps]) => {
      let message = bytes;
      for (const isCompound of steps) {
        message = isCompound
          ? codec.compound([message, message])
          : sealPacket(message, { security: plain, compression: true, checksum: false });
      }
      return sealPacket(message, { security: closed, compression: true, checksum: true });
    });
    expect(await shareRead(packets, readPacket, 3000)).toBeGreaterThan(0.1);
  });

  it('in random or damaged Serf messages, filters and tags', async () => {
    expect(await shareRead(fc.oneof(junk, damaged(serfSeeds)), readSerf, 10_000)).toBeGreaterThan(
      0.05,
    );
  });

  it('in random or damaged streams, however they are split', async () => {
    expect(await shareRead(fc.oneof(junk, damaged(seeds)), readStream, 4000)).toBeGreaterThan(0.02);
  });

  it('in damaged messages inside a valid stream', async () => {
    const streams = fc
      .tuple(someDamaged, fc.boolean())
      .map(([bytes, compression]) =>
        sealStreamBytes(bytes, { security: closed, compression, isDialer: true }),
      );
    expect(await shareRead(streams, readStream, 2000)).toBeGreaterThan(0.05);
  });
});
