import { describe, expect, it } from 'vitest';

import { encodeKey } from '../../../src/wire/fields.ts';
import { MsgpackReader } from '../../../src/wire/msgpack-reader.ts';
import { MsgpackWriter } from '../../../src/wire/msgpack-writer.ts';
import * as shape from '../../../src/wire/shape.ts';
import { goStruct } from '../../../src/wire/struct.ts';
import { WireError } from '../../../src/wire/wire-error.ts';
import {
  bytesOrNull,
  dialectsOf,
  fromHex,
  integerOf,
  loadVectors,
  outcome,
  toHex,
} from '../../support/wire/vectors.ts';

interface DecodeVector {
  readonly name: string;
  readonly goType: string;
  readonly hex: string;
  readonly ok: boolean;
  readonly value: unknown;
  readonly remaining: number;
}

interface EncodeVector {
  readonly name: string;
  readonly goType: string;
  readonly gossipHex: string;
}

const { read: readStruct } = goStruct({
  Name: shape.text,
  Num: shape.uint32,
  Buf: shape.bytesOrNull,
  Ok: shape.bool,
});

const readers = new Map<string, (reader: MsgpackReader) => unknown>([
  ['string', (reader) => reader.text()],
  ['[]byte', (reader) => reader.bytesOrNull()],
  ['struct', readStruct],
  ['uint8', (reader) => reader.uint(0xff)],
  ['uint16', (reader) => reader.uint(0xffff)],
  ['uint32', (reader) => reader.uint(0xffffffff)],
  ['uint64', (reader) => reader.uint64()],
  ['int64', (reader) => reader.int64()],
  ['int', (reader) => reader.int64()],
  ['float64', (reader) => reader.float()],
  ['bool', (reader) => reader.bool()],
  ['[]string', shape.goList(shape.text).read],
  ['[][]byte', shape.goList(shape.byteString).read],
  ['map[string]string', shape.goMap(shape.text).read],
]);

/** A recorded value in the form in which Folkmoot's readers give it. */
function expected(goType: string, value: unknown): unknown {
  if (value === null) return null;
  if (Array.isArray(value)) return value.map((item) => expected(goType.slice(2), item));
  if (goType.startsWith('map')) return new Map(Object.entries(value as object));
  if (goType === 'struct') {
    const struct = value as Record<string, unknown>;
    return { ...struct, Buf: bytesOrNull(struct['Buf']) };
  }
  if (typeof value !== 'object') return value;
  return '$int' in value ? integerOf(value) : bytesOrNull(value);
}

function wanted(record: DecodeVector): unknown {
  // Only the RPC port reads into a struct that was used before. In gossip what is missing is zero.
  if (record.name.startsWith('missing fields, reused target')) {
    return { Name: 'n', Num: 0, Buf: null, Ok: false };
  }
  // JSON could not carry these bytes; Folkmoot's text keeps them.
  return record.name === 'invalid utf8' ? '\udcff\udcfe' : expected(record.goType, record.value);
}

describe('msgpack reader', () => {
  const records = loadVectors<DecodeVector>('msgpack-decode');
  const ofNewCodec = records.filter((record) => dialectsOf(record).includes('new'));

  it.each(ofNewCodec)('reads $goType from $hex as Go does ($name)', (record) => {
    const { goType, hex, ok } = record;
    const read = readers.get(goType);
    if (read === undefined) throw new Error(`no reader for ${goType}`);
    const bytes = fromHex(hex);
    const reader = new MsgpackReader(bytes);
    expect(outcome(() => read(reader))).toEqual(ok ? wanted(record) : 'refused');
    expect(ok ? bytes.length - reader.position : record.remaining).toBe(record.remaining);
  });

  it('is tested against every recorded vector, with the newer codec’s result where Go’s codecs differ', () => {
    const seen = new Set(ofNewCodec.map(({ goType, hex }) => `${goType} ${hex}`));
    expect(records).toHaveLength(258);
    expect(records.filter(({ goType, hex }) => !seen.has(`${goType} ${hex}`))).toEqual([]);
  });

  it('reads integers above 2^53 exactly as bigints, and safe ones as numbers', () => {
    const read = (hex: string) => new MsgpackReader(fromHex(hex)).uint64();
    expect(read('cf001fffffffffffff')).toBe(Number.MAX_SAFE_INTEGER);
    expect(read('cf0020000000000001')).toBe(9_007_199_254_740_993n);
    expect(new MsgpackReader(fromHex('d3ffffffffffffffff')).int64()).toBe(-1);
    expect(new MsgpackReader(fromHex('d38000000000000000')).int64()).toBe(-(2n ** 63n));
  });

  it('passes over unknown values of any depth without a stack', () => {
    const deep = new Uint8Array(200_001).fill(0x91);
    deep[200_000] = 0xc0;
    const reader = new MsgpackReader(deep);
    reader.skip();
    expect(reader.position).toBe(deep.length);
  });

  it('does not allocate by an announced length', () => {
    const started = process.memoryUsage().arrayBuffers;
    for (const hex of ['ddffffffff', 'dfffffffff', 'dbffffffff', 'c6ffffffff', 'c9ffffffff01']) {
      const bytes = fromHex(hex);
      for (const read of [...readers.values(), (reader: MsgpackReader) => reader.skip()]) {
        expect(() => read(new MsgpackReader(bytes))).toThrow(WireError);
      }
    }
    expect(process.memoryUsage().arrayBuffers - started).toBeLessThan(2 ** 24);
  });

  it('shares no memory with its input', () => {
    const bytes = fromHex('a401020304');
    const read = new MsgpackReader(bytes).byteString();
    bytes.fill(0);
    expect(toHex(read)).toBe('01020304');
    const pooled = Buffer.from('b0000102030405060708090a0b0c0d0e0f', 'hex');
    const copy = new MsgpackReader(pooled).byteString();
    pooled.fill(0);
    expect(toHex(copy)).toBe('000102030405060708090a0b0c0d0e0f');
    expect(copy.buffer.byteLength).toBe(16);
  });
});

describe('msgpack writer', () => {
  const records = loadVectors<EncodeVector>('msgpack-encode');

  it.each(records)('writes $goType $name as $libs', (record) => {
    for (const dialect of dialectsOf(record)) {
      const writer = new MsgpackWriter(dialect);
      write(writer, record, dialect);
      expect(asRecorded(toHex(writer.finish()), record.gossipHex)).toBe(record.gossipHex);
    }
  });

  it('is tested against every recorded vector', () => {
    expect(records).toHaveLength(94);
    expect(records.every((record) => dialectsOf(record).length > 0)).toBe(true);
  });

  it('writes no float for an integer and refuses what no integer can carry', () => {
    const writer = new MsgpackWriter();
    writer.int64(15_000_000_000);
    expect(toHex(writer.finish())).toBe('cf000000037e11d600');
    for (const value of [-1, 1.5, Number.NaN, 2 ** 53, -1n, 2n ** 64n]) {
      expect(() => writer.uint64(value)).toThrow(RangeError);
    }
    for (const value of [1.5, -1.5, Number.NaN, 2 ** 63, -(2n ** 63n) - 1n]) {
      expect(() => writer.int64(value)).toThrow(RangeError);
    }
    for (const value of [-1, 256, 1.5, Number.NaN]) {
      expect(() => writer.uint(value, 0xff)).toThrow(RangeError);
    }
  });
});

/** Long values are recorded as their beginning and their size. */
function asRecorded(actual: string, recorded: string): string {
  const [, beginning] = /^([0-9a-f]*)\.\.\./.exec(recorded) ?? [];
  if (beginning === undefined) return actual;
  return `${actual.slice(0, beginning.length)}...(${actual.length / 2} bytes)`;
}

const nonIntegers = new Map<string, (writer: MsgpackWriter, name: string) => void>([
  ['bool', (writer, name) => writer.bool(name === 'true')],
  ['float64', (writer, name) => writer.float(Number(name))],
  ['time.Duration', (writer) => writer.int64(15_000_000_000)],
  ['int (Go signed int)', (writer, name) => writer.int64(Number(name))],
  ['string', (writer, name) => writer.text('a'.repeat(Number.parseInt(name, 10)))],
  // Times travel in no message; the record says that they would be raw bytes.
  ['time.Time', (writer) => writer.bytes(fromHex('010000000edd25742500000006ffff'))],
  ['*struct', (writer) => writer.nil()],
  [
    'struct{Name string;Num uint32;Buf []byte;Ok bool}',
    (writer, name) => writeStruct(writer, name === 'set'),
  ],
  ['struct{A string;B []byte;C uint16;D string}', writeOmitting],
]);

function write(writer: MsgpackWriter, record: EncodeVector, dialect: 'old' | 'new'): void {
  const { goType, name } = record;
  if (goType === 'uint64') writer.uint64(byValue(name));
  else if (goType === 'int64') writer.int64(byValue(name));
  else if (goType === '[]byte' && name !== 'nil') {
    writer.bytes(new Uint8Array(Number.parseInt(name, 10)).fill(0xfe));
  } else if (name === 'nil') writeNil(writer, goType, dialect);
  else if (goType === '[]string' && name === 'empty') writer.list(0);
  else if (goType === '[][]byte') {
    writer.list(2);
    writer.bytes(Uint8Array.of(1));
    writer.bytes(Uint8Array.of(0xff));
  } else if (goType === 'map[string]string') {
    writer.map(name === 'one' ? 1 : 0);
    if (name !== 'one') return;
    writer.text('role');
    writer.text('web');
  } else nonIntegers.get(goType)?.(writer, name);
}

/** Of a nil at top level the old codec makes an empty value. Only as a field is it nil in both. */
function writeNil(writer: MsgpackWriter, goType: string, dialect: 'old' | 'new'): void {
  if (dialect === 'new' || goType === '[][]byte') writer.bytes(null);
  else if (goType === '[]byte') writer.bytes(new Uint8Array(0));
  else if (goType === '[]string') writer.list(0);
  else writer.map(0);
}

function writeStruct(writer: MsgpackWriter, isSet: boolean): void {
  writer.map(4);
  writer.plain(encodeKey('Buf'));
  writer.bytes(isSet ? Uint8Array.of(0xff) : null);
  writer.plain(encodeKey('Name'));
  writer.text(isSet ? 'n' : '');
  writer.plain(encodeKey('Num'));
  writer.uint(isSet ? 300 : 0, 0xffffffff);
  writer.plain(encodeKey('Ok'));
  writer.bool(isSet);
}

function writeOmitting(writer: MsgpackWriter, name: string): void {
  const isSet = name.startsWith('set');
  writer.map(isSet ? 4 : 1);
  writer.plain(encodeKey('A'));
  writer.text(name.startsWith('zero') ? '' : 'a');
  if (!isSet) return;
  writer.plain(encodeKey('B'));
  writer.bytes(Uint8Array.of(1));
  writer.plain(encodeKey('C'));
  writer.uint(2, 0xffff);
  writer.plain(encodeKey('D'));
  writer.text('d');
}

function byValue(text: string): number | bigint {
  const value = Number(text);
  return Number.isSafeInteger(value) ? value : BigInt(text);
}
