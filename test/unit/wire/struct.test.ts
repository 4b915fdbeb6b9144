import { describe, expect, it } from 'vitest';

import { MsgpackReader } from '../../../src/wire/msgpack-reader.ts';
import { MsgpackWriter } from '../../../src/wire/msgpack-writer.ts';
import { bool, optional, uintUpTo } from '../../../src/wire/shape.ts';
import type { Shape } from '../../../src/wire/shape.ts';
import { struct } from '../../../src/wire/struct.ts';
import { fromHex, toHex } from '../../support/wire/vectors.ts';

const count = uintUpTo(0xff);
const released = struct({ port: count });
const later = struct<{ port: number; weight?: number; isLocal?: boolean }>({
  port: count,
  weight: optional(count),
  isLocal: optional(bool),
});

function written<T>(shape: Shape<T>, value: T): string {
  const writer = new MsgpackWriter();
  shape.write(writer, value);
  return toHex(writer.finish());
}

describe('a struct that got another field', () => {
  it('is read where the writer did not know the field: it is absent', () => {
    const read = (hex: string) => later.read(new MsgpackReader(fromHex(hex)));
    expect(read(written(released, { port: 80 }))).toStrictEqual({ port: 80 });
    expect(read('925007')).toStrictEqual({ port: 80, weight: 7 });
  });

  it('is written without absent fields at its end, and with nil for those before another', () => {
    expect(written(later, { port: 80 })).toBe(written(released, { port: 80 }));
    expect(written(later, { port: 80, isLocal: true })).toBe('9350c0c3');
    expect(later.read(new MsgpackReader(fromHex('9350c0c3')))).toStrictEqual({
      port: 80,
      isLocal: true,
    });
  });

  it('is read by a reader that does not know the field, and so is the data after it', () => {
    const hex = written(later, { port: 80, weight: 7, isLocal: true });
    const reader = new MsgpackReader(fromHex(`${hex}05`));
    expect(released.read(reader)).toEqual({ port: 80 });
    expect(reader.uint(9)).toBe(5);
  });

  it('is refused if it lacks a field that every version has', () => {
    expect(() => later.read(new MsgpackReader(fromHex('90')))).toThrow('a field has a value');
  });

  it('must have its later fields last, because readers rely on the order', () => {
    expect(() => struct({ weight: optional(count), port: count })).toThrow('optional');
  });
});
