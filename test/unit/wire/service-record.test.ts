import { pack } from 'msgpackr';
import { describe, expect, it } from 'vitest';

import type { CheckOutput, ServiceRecord } from '../../../src/model/services/service.ts';
import { decodeCheckOutputs, encodeCheckOutputs } from '../../../src/wire/check-outputs.ts';
import { limits } from '../../../src/wire/limits.ts';
import { decodeServiceRecord, encodeServiceRecord } from '../../../src/wire/service-record.ts';
import { fromHex, toHex } from '../../support/wire/vectors.ts';
import { recordOf } from '../../support/fakes/service-record.ts';

const record = recordOf('api', {
  id: 'api-1',
  address: '10.0.0.7',
  port: 8080,
  tags: ['v2'],
  meta: new Map([['__proto__', 'a']]),
  weight: 1,
  zone: 'eu',
  mode: 'draining',
  checks: [{ name: 'http', status: 'warning' }],
});
const recordHex =
  '99a3617069a831302e302e302e37cd1f9091a2763281a95f5f70726f746f5f5fa16101a26575019192a46874747001';

/** The fields as they stand in the array. */
const fields: readonly unknown[] = ['api', '', 80, [], new Map(), 1, '', 0, []];

function foreign(change: Readonly<Record<number, unknown>>, ...later: unknown[]): Uint8Array {
  return pack([
    ...fields.map((field, index) => (index in change ? change[index] : field)),
    ...later,
  ]);
}

const output: CheckOutput = {
  name: 'http',
  status: 'critical',
  kind: 'http',
  output: '503',
  ranAt: 1_700_000_000_000,
  tookMs: 1.5,
};
const outputHex = '9196a46874747002a468747470a3353033cf0000018bcfe56800cd05dc';

describe('the bytes of a service record', () => {
  it('are those that the protocol says, without the id', () => {
    expect(toHex(encodeServiceRecord(record))).toBe(recordHex);
    expect(decodeServiceRecord('api-1', fromHex(recordHex))).toEqual(record);
  });

  it('carry every field', () => {
    const wide: ServiceRecord = {
      ...record,
      service: 'Shop.node_exporter',
      port: 0,
      tags: Array.from({ length: 300 }, (_, index) => `${index % 7}`),
      checks: [
        {
          name: 'node',
          status: 'passing',
          kind: 'ttl',
          id: 'i'.repeat(300),
          title: 'T',
          notes: 'N',
        },
      ],
      taggedAddresses: new Map([['grpc', { address: 'grpc://a:1', port: 1 }]]),
      warningWeight: 0,
      enableTagOverride: true,
      restartGraceMs: 5_000,
      maintenanceReason: '',
      nodeMaintenanceReason: 'new disk',
      nodeHealth: 'warning',
    };
    expect(decodeServiceRecord('api-1', encodeServiceRecord(wide))).toStrictEqual(wide);
  });

  it('still say that a service is out of service if the reason does not fit', () => {
    const bytesMax = encodeServiceRecord(record).length;
    const within = (room: number, change: Partial<ServiceRecord>) => {
      const bytes = encodeServiceRecord({ ...record, mode: 'serving', ...change }, bytesMax + room);
      expect(bytes.length).toBeLessThanOrEqual(bytesMax + room);
      return decodeServiceRecord('api-1', bytes);
    };
    const out = { mode: 'maintenance', maintenanceReason: 'a long story' } as const;
    expect(within(13, out)).toMatchObject(out);
    expect(within(12, out)?.maintenanceReason).toMatch(/^a lo.*…$/);
    const both = { ...out, nodeMaintenanceReason: '🙂'.repeat(50_000) };
    expect(within(1_000, both)).toMatchObject({
      ...out,
      nodeMaintenanceReason: expect.stringMatching(/^🙂{100,}…$/u),
    });
    expect(within(4_000, both)?.nodeMaintenanceReason).toBe(`${'🙂'.repeat(128)}…`);
    expect(within(1, out)).toMatchObject({ mode: 'maintenance', maintenanceReason: '' });
    expect(within(0, out)?.mode).toBe('maintenance');
    expect(within(0, { nodeHealth: 'critical' })?.mode).toBe('maintenance');
  });

  it('are refused wherever they are cut off', () => {
    const bytes = fromHex(recordHex);
    for (let end = 0; end < bytes.length; end += 1) {
      expect(decodeServiceRecord('a', bytes.subarray(0, end))).toBeUndefined();
    }
  });

  it('may have more fields, of later versions', () => {
    const later = foreign(
      { 8: [['c', 0, null, null, null, null, { since: 1 }]] },
      ...Array<null>(6).fill(null),
      'later',
      [1],
    );
    expect(decodeServiceRecord('a', later)).toMatchObject({
      service: 'api',
      checks: [{ name: 'c', status: 'passing' }],
    });
  });

  it('are read as the safest value where they have an unknown one', () => {
    expect(decodeServiceRecord('a', foreign({ 7: 3 }))?.mode).toBe('maintenance');
    expect(decodeServiceRecord('a', foreign({ 7: 2n ** 40n }))?.mode).toBe('maintenance');
    expect(decodeServiceRecord('a', foreign({ 8: [['c', 3]] }))?.checks).toEqual([
      { name: 'c', status: 'critical' },
    ]);
  });

  it.each<[string, number, unknown]>([
    ['a service of 256 characters', 0, 'a'.repeat(256)],
    ['a service with an escape sequence', 0, '\u001b[2J'],
    ['a service followed by a line feed', 0, 'a\n'],
    ['an address that is a path', 1, 'a/b'],
    ['an address with a user', 1, 'a@b'],
    ['an address followed by a line feed', 1, 'a\n'],
    ['a port above 65,536', 2, 65_537],
    ['a negative port', 2, -1],
    ['tags that are no array', 3, 'a'],
    ['metadata that is no map', 4, 7],
    ['a weight above 65,535', 5, 65_536],
    ['a mode that is no number', 7, 'serving'],
    ['a check without a status', 8, [['c']]],
    ['a check whose kind is no string', 8, [['c', 0, 7]]],
  ])('are refused with %s', (_, index, value) => {
    expect(decodeServiceRecord('a', foreign({}))).toBeDefined();
    expect(decodeServiceRecord('a', foreign({ [index]: value }))).toBeUndefined();
  });

  it('are refused if they exceed the size limit of an entry', () => {
    const long = (zone: number) => foreign({ 6: 'z'.repeat(zone) });
    const room = limits.catalogueBodyBytesMax - foreign({}).length - 2;
    expect(decodeServiceRecord('a', long(room))?.zone).toHaveLength(room);
    expect(decodeServiceRecord('a', long(room + 1))).toBeUndefined();
  });

  it.each<[string, Partial<ServiceRecord>]>([
    ['a name with a control character', { service: 'a\tb' }],
    ['an address that means something else in a URL', { address: 'a?b' }],
    ['a port that is none', { port: 65_536 }],
    ['a weight with a fraction', { weight: 0.5 }],
    ['more than an entry may have', { zone: 'z'.repeat(4096) }],
    ['too many tags', { tags: Array.from({ length: 4_097 }, () => '') }],
  ])('are not written for %s', (_, change) => {
    expect(() => encodeServiceRecord({ ...record, ...change })).toThrow(RangeError);
    expect(toHex(encodeServiceRecord(record))).toBe(recordHex);
  });
});

describe('the outputs of checks', () => {
  it('have the bytes that the protocol says', () => {
    expect(toHex(encodeCheckOutputs([output]))).toBe(outputHex);
    expect(decodeCheckOutputs(fromHex(outputHex))?.outputs).toEqual([output]);
  });

  it('are refused wherever they are cut off', () => {
    const bytes = fromHex(outputHex);
    for (let end = 0; end < bytes.length; end += 1) {
      expect(decodeCheckOutputs(bytes.subarray(0, end))).toBeUndefined();
    }
  });

  it('mark a check that has not run yet', () => {
    const waiting = { ...output, ranAt: undefined };
    expect(decodeCheckOutputs(encodeCheckOutputs([waiting]))?.outputs).toEqual([waiting]);
  });

  it('survive a clock that has fractions, or is before 1970', () => {
    const odd = { ...output, ranAt: -5.5, tookMs: Number.NaN };
    expect(decodeCheckOutputs(encodeCheckOutputs([odd]))?.outputs).toEqual([
      { ...output, ranAt: 0, tookMs: 0 },
    ]);
  });

  it('are cut between characters where one is too long', () => {
    const long = { ...output, output: '€'.repeat(2000) };
    const [read] = decodeCheckOutputs(encodeCheckOutputs([long]))?.outputs ?? [];
    expect(read?.output).toBe('€'.repeat(1365));
  });

  it('are cut to equal shares where they are too long together, so that they can always be sent', () => {
    const long = {
      ...output,
      // All names are in the record of the service, so together they are far shorter than this.
      name: 'n'.repeat(128),
      kind: 'k'.repeat(limits.checkKindBytesMax),
      output: '😀'.repeat(2000),
      ranAt: Number.MAX_SAFE_INTEGER,
      tookMs: Number.MAX_SAFE_INTEGER,
    };
    const bytes = encodeCheckOutputs(Array.from({ length: limits.recordItemsMax }, () => long));
    expect(bytes.length).toBeLessThanOrEqual(limits.catalogueOutputsBytesMax);
    const read = decodeCheckOutputs(bytes)?.outputs;
    expect(read).toHaveLength(limits.recordItemsMax);
    expect(new Set(read?.map((one) => one.output.length))).toEqual(new Set([384]));
  });

  it('are followed by the history, and stay readable if that is damaged', () => {
    const history = {
      status: 'x',
      changes: [[{ status: 'critical', ageMs: 5 }]],
      ageMs: 7,
    } as const;
    const bytes = encodeCheckOutputs([output], history);
    expect(toHex(bytes)).toBe(`${outputHex}93a178919192020507`);
    expect(decodeCheckOutputs(bytes)).toEqual({ outputs: [output], history });
    expect(decodeCheckOutputs(bytes.subarray(0, -1))).toEqual({ outputs: [output] });
  });

  it('leave room for the longest history, whose ages all give a valid date', () => {
    const ageMs = Number.MAX_SAFE_INTEGER;
    const outputs = Array.from({ length: 256 }, () => ({ ...output, output: 'x'.repeat(4096) }));
    const ofOne = Array.from({ length: 32 }, () => ({ status: 'critical', ageMs }) as const);
    const history = { status: 'critical', changes: outputs.map(() => ofOne), ageMs };
    const read = decodeCheckOutputs(encodeCheckOutputs(outputs, history))?.history;
    expect(read?.changes).toHaveLength(256);
    expect(new Date(-Number(read?.ageMs)).getTime()).not.toBeNaN();
  });

  it('are refused if there are more than a record may have checks', () => {
    const forged = pack(Array.from({ length: 257 }, () => ['a', 0, 'k', '', null, 0]));
    expect(decodeCheckOutputs(forged)).toBeUndefined();
  });
});
