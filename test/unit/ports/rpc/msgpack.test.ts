/** Single values as Go writes them on the RPC port. */

import { describe, expect, it } from 'vitest';

import { encodeKey } from '../../../../src/wire/fields.ts';
import { MsgpackWriter } from '../../../../src/wire/msgpack-writer.ts';
import { dialectsOf, fromHex, loadVectors, toHex } from '../../../support/wire/vectors.ts';

interface EncodeVector {
  readonly goType: string;
  readonly name: string;
  readonly rpcHex: string;
}

const records = loadVectors<EncodeVector>('msgpack-encode');
/** The port is written in the old codec's way, which every client reads. */
const inOldDialect = records.filter((record) => dialectsOf(record).includes('old'));

const writers: Readonly<Record<string, (writer: MsgpackWriter, name: string) => void>> = {
  uint64: (writer, name) => writer.uint64(integer(name)),
  int64: (writer, name) => writer.int64(integer(name)),
  'int (Go signed int)': (writer, name) => writer.int64(integer(name)),
  'time.Duration': (writer) => writer.int64(15_000_000_000),
  bool: (writer, name) => writer.bool(name === 'true'),
  float64: (writer, name) => writer.float(Number(name)),
  string: (writer, name) => writer.text('a'.repeat(Number.parseInt(name, 10))),
  '[]byte': (writer, name) =>
    writer.bytes(new Uint8Array(name === 'nil' ? 0 : Number.parseInt(name, 10)).fill(0xfe)),
  'time.Time': (writer) => writer.bytes(fromHex('010000000edd25742500000006ffff')),
  '*struct': (writer) => writer.nil(),
  '[]string': (writer) => writer.list(0),
  '[][]byte': (writer, name) => {
    if (name === 'nil') return writer.nil();
    writer.list(2);
    writer.bytes(Uint8Array.of(1));
    return writer.bytes(Uint8Array.of(0xff));
  },
  'map[string]string': (writer, name) => {
    writer.map(name === 'one' ? 1 : 0);
    if (name !== 'one') return;
    writer.text('role');
    writer.text('web');
  },
  'struct{Name string;Num uint32;Buf []byte;Ok bool}': (writer, name) => {
    const isSet = name === 'set';
    writer.map(4);
    writer.plain(encodeKey('Buf'));
    writer.bytes(isSet ? Uint8Array.of(0xff) : null);
    writer.plain(encodeKey('Name'));
    writer.text(isSet ? 'n' : '');
    writer.plain(encodeKey('Num'));
    writer.uint(isSet ? 300 : 0, 0xffffffff);
    writer.plain(encodeKey('Ok'));
    writer.bool(isSet);
  },
};

describe('the msgpack of the RPC port', () => {
  it.each(inOldDialect.filter(({ goType }) => writers[goType] !== undefined))(
    'encodes $goType $name as Go does',
    ({ goType, name, rpcHex }) => {
      const writer = new MsgpackWriter('rpc');
      writers[goType]?.(writer, name);
      expect(asRecorded(toHex(writer.finish()), rpcHex)).toBe(rpcHex);
    },
  );

  it('is tested for every recorded type that the port uses', () => {
    expect(records).toHaveLength(94);
    const others = inOldDialect.filter(({ goType }) => writers[goType] === undefined);
    // A struct that leaves out what is empty: none of the port's does.
    expect([...new Set(others.map(({ goType }) => goType))]).toEqual([
      'struct{A string;B []byte;C uint16;D string}',
    ]);
  });
});

function integer(text: string): number | bigint {
  const value = BigInt(text);
  return Number.isSafeInteger(Number(value)) ? Number(value) : value;
}

/** Long values are recorded as their beginning and their size. */
function asRecorded(actual: string, recorded: string): string {
  const [, beginning] = /^([0-9a-f]*)\.\.\./.exec(recorded) ?? [];
  if (beginning === undefined) return actual;
  return `${actual.slice(0, beginning.length)}...(${actual.length / 2} bytes)`;
}
