import { describe, expect, expectTypeOf, it } from 'vitest';
import type { ErrorCode, ErrorDetails, FailedAddress, KeyReport } from '../../../src/index.ts';
import { FolkmootError } from '../../../src/model/error.ts';

const error = new FolkmootError('ERR_BIND', 'The port is taken.', { address: '127.0.0.1:1' });

describe('an error', () => {
  it('crosses threads as a record and is the same afterwards', () => {
    const copy = FolkmootError.from(structuredClone(error.toRecord()));
    expect(copy).toBeInstanceOf(FolkmootError);
    expect(copy.toRecord()).toEqual(error.toRecord());
    expect(copy.name).toBe('FolkmootError');
  });

  it('is recognised as a FolkmootError, also from another copy of the package', () => {
    const foreign = { [Symbol.for('folkmoot.error')]: true };
    expect(FolkmootError.is(error)).toBe(true);
    expect(FolkmootError.is(foreign)).toBe(true);
    expect(FolkmootError.is(new Error('other'))).toBe(false);
    expect(FolkmootError.is(null)).toBe(false);
    expect(FolkmootError.is('ERR_BIND')).toBe(false);
  });

  it('keeps its cause', () => {
    const cause = new Error('EADDRINUSE');
    expect(new FolkmootError('ERR_BIND', 'taken', {}, { cause }).cause).toBe(cause);
  });
});

describe('the type of an error', () => {
  const caught: unknown = error;

  it('narrows `details` by `code`, after `is`, after `instanceof`, and as a declared type', () => {
    if (!FolkmootError.is(caught) || caught.code !== 'ERR_BIND') throw new Error('not recognised');
    expectTypeOf(caught.details.address).toEqualTypeOf<string>();
    const other: unknown = error;
    if (other instanceof FolkmootError && other.code === 'ERR_JOIN') {
      expectTypeOf(other.details.failures).toEqualTypeOf<readonly FailedAddress[]>();
    }
    const excessOf = ({ code, details }: FolkmootError): number =>
      code === 'ERR_TAGS_SIZE' ? details.bytes - details.bytesMax : 0;
    expect(excessOf(new FolkmootError('ERR_TAGS_SIZE', '', { bytes: 9, bytesMax: 5 }))).toBe(4);
  });

  it('has details for each code, and those of ERR_KEYS are a KeyReport', () => {
    expectTypeOf<keyof ErrorDetails>().toEqualTypeOf<ErrorCode>();
    expectTypeOf<ErrorDetails['ERR_KEYS']>().toEqualTypeOf<KeyReport>();
  });

  it('lets a program read any detail without a check of the code', () => {
    expectTypeOf<FolkmootError['details']['bytes']>().toBeUnknown();
  });

  it('can be extended', () => {
    class Own extends FolkmootError {}
    const own = new Own('ERR_TIMEOUT', 'late');
    expect([FolkmootError.is(own), own.details, FolkmootError.name]).toEqual([
      true,
      {},
      'FolkmootError',
    ]);
  });
});
