// @module-tag long

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import type { CatalogueMessage } from '../../../src/model/messages/catalogue-message.ts';
import { draw } from '../../support/runner/draws.ts';
import { seededRandom } from '../../../src/utils/random.ts';
import { decodeCheckOutputs, encodeCheckOutputs } from '../../../src/wire/check-outputs.ts';
import { codec } from '../../../src/wire/codec.ts';
import { decodeServiceRecord, encodeServiceRecord } from '../../../src/wire/service-record.ts';
import { cases } from '../../support/runner/cases.ts';
import { catalogueMessage, checkOutput, serviceRecord } from './catalogue-arbitraries.ts';
import { cpuTimeMs } from '../../support/machine/cpu-time.ts';

/** An input that takes longer counts as a hang. The limit is generous, because the machine may be busy. */
const inputMsMax = 500;
const mutations = 100_000;

function sizeAnnounced(message: CatalogueMessage): number | undefined {
  switch (message.kind) {
    case 'catalogue-deltas':
      return message.deltas.reduce(
        (bytes, delta) => bytes + codec.deltaBytes(delta),
        codec.catalogueFrameBytes(message.kind, message.deltas.length),
      );
    case 'catalogue-notice':
    case 'catalogue-pull':
      return message.heads.reduce(
        (bytes, head) => bytes + codec.headBytes(head),
        codec.catalogueFrameBytes(message.kind, message.heads.length),
      );
    case 'catalogue-digest':
    case 'check-outputs-request':
    case 'check-outputs-reply':
      return undefined;
    default:
      return message satisfies never;
  }
}

/** Overwrites, cuts, or doubles some of the bytes. */
function mutated(seed: Uint8Array, random: () => number): Uint8Array {
  const bytes = new Uint8Array(seed);
  const changes = 1 + Math.floor(random() * 4);
  for (let change = 0; change < changes; change += 1) {
    const value = random() < 0.5 ? 0xc0 + random() * 0x20 : random() * 256;
    bytes[Math.floor(random() * bytes.length)] = value;
  }
  const kind = random();
  if (kind < 0.2) return bytes.subarray(0, Math.floor(random() * bytes.length));
  if (kind < 0.3) return new Uint8Array(Buffer.concat([bytes, bytes]));
  return bytes;
}

/** Feeds mutations of `seeds` to `read`, and returns how many were still accepted. */
function readMutations(seeds: readonly Uint8Array[], read: (bytes: Uint8Array) => boolean): number {
  const random = seededRandom(20_260_401);
  let wereRead = 0;
  let slowestMs = 0;
  for (let index = 0; index < mutations; index += 1) {
    const bytes = mutated(seeds[index % seeds.length] as Uint8Array, random);
    const begin = cpuTimeMs();
    wereRead += Number(read(bytes));
    slowestMs = Math.max(slowestMs, cpuTimeMs() - begin);
  }
  expect(slowestMs).toBeLessThan(inputMsMax);
  return wereRead;
}

describe('the messages that replicate services', () => {
  it('decode to the encoded value, and have the predicted length', async () => {
    await fc.assert(
      fc.property(catalogueMessage, (message) => {
        const bytes = codec.encodeSerf(message);
        expect(codec.decodeSerf(bytes)).toEqual({ ok: true, value: message });
        expect(sizeAnnounced(message) ?? bytes.length).toBe(bytes.length);
      }),
      { numRuns: cases(1000) },
    );
  });

  it('share no memory with the packet they came in', () => {
    const entry = { id: 'a', version: 1, time: 0, body: new Uint8Array(100).fill(1) };
    const delta = { owner: 'o', epoch: 1, from: 0, to: 1, entries: [entry] };
    const bytes = codec.encodeSerf({ kind: 'catalogue-deltas', deltas: [delta] });
    const read = codec.decodeSerf(bytes);
    bytes.fill(0xff);
    expect(read).toEqual({ ok: true, value: { kind: 'catalogue-deltas', deltas: [delta] } });
  });

  it('cause no exception when they are damaged, and any decoded value can be encoded again', async () => {
    const seeds = (await draw(catalogueMessage, { numRuns: 200 }))
      .map((message) => codec.encodeSerf(message))
      .filter((bytes) => bytes.length < 2000);
    const wereRead = readMutations(seeds, (bytes) => {
      if (bytes.length > 0) bytes[0] = 200;
      const read = codec.decodeSerf(bytes);
      if (read.ok) codec.encodeSerf(read.value);
      return read.ok;
    });
    expect(wereRead).toBeGreaterThan(mutations / 100);
  });

  it('keep service records unchanged in a round trip', async () => {
    await fc.assert(
      fc.property(serviceRecord, (record) => {
        expect(decodeServiceRecord(record.id, encodeServiceRecord(record))).toEqual(record);
      }),
      { numRuns: cases(2000) },
    );
  });

  it('keep the outputs of checks unchanged in a round trip', async () => {
    await fc.assert(
      fc.property(fc.array(checkOutput, { maxLength: 10 }), (outputs) => {
        expect(decodeCheckOutputs(encodeCheckOutputs(outputs))).toEqual({ outputs });
      }),
      { numRuns: cases(1000) },
    );
  });

  it('cause no exception with damaged records or outputs, and any decoded record can be encoded again', async () => {
    const records = (await draw(serviceRecord, { numRuns: 200 })).map(encodeServiceRecord);
    const recordsRead = readMutations(records, (bytes) => {
      const record = decodeServiceRecord('a', bytes);
      if (record !== undefined && bytes.length < 2000) encodeServiceRecord(record);
      return record !== undefined;
    });
    expect(recordsRead).toBeGreaterThan(mutations / 100);
    const outputs = (await draw(fc.array(checkOutput, { maxLength: 4 }), { numRuns: 200 })).map(
      (some) =>
        encodeCheckOutputs(some, {
          status: 'critical',
          changes: some.map(({ status }) => [{ status, ageMs: 70_000 }]),
          ageMs: 5,
        }),
    );
    const outputsRead = readMutations(outputs, (bytes) => decodeCheckOutputs(bytes) !== undefined);
    expect(outputsRead).toBeGreaterThan(mutations / 100);
  });
});
