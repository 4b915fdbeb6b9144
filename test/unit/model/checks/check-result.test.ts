/** How the value or error of a user's check function becomes a status and an output. */

import { describe, expect, it } from 'vitest';

import {
  judgeResult,
  reasonOf,
  withoutCredentials,
} from '../../../../src/model/checks/check-result.ts';

describe('what a check returns', () => {
  it.each([
    [undefined, 'passing', ''],
    [true, 'passing', ''],
    ['passing', 'passing', ''],
    ['OK', 'passing', ''],
    ['up', 'passing', ''],
    [{ status: 'pass', output: '3 ms' }, 'passing', '3 ms'],
    [{ status: true }, 'passing', ''],
    ['warning', 'warning', ''],
    [{ status: 'warn', output: { free: 3 } }, 'warning', '{"free":3}'],
    [false, 'critical', ''],
    ['down', 'critical', 'down'],
    ['the disk is full', 'critical', 'the disk is full'],
    [{ status: 'critical', output: 'full' }, 'critical', 'full'],
    [{ status: 'the disk is full' }, 'critical', 'the disk is full'],
    [new Error('no disk'), 'critical', 'no disk'],
  ])('is understood: %j', (said, status, output) => {
    expect(judgeResult(said)).toEqual({ status, output });
  });

  it.each([
    [null, 'null'],
    ['', 'an empty string'],
    [0, '0'],
    [{ rows: [1] }, 'an object without a status'],
    [{ status: 200 }, '200'],
    [{ status: undefined }, 'undefined'],
    [() => true, 'a function'],
    [Symbol('x'), 'Symbol(x)'],
  ])('counts as critical if it is not a valid result, and says so: $1', (said, what) => {
    const { status, output } = judgeResult(said);
    expect(status).toBe('critical');
    expect(output).toContain(
      `The check returned ${what}, which is not a status. Return nothing, true`,
    );
  });
});

describe('the reason of a failure', () => {
  it('includes the underlying cause', () => {
    const cause = new AggregateError([new Error('refused by ::1'), new Error('by 127.0.0.1')], '');
    expect(reasonOf(new TypeError('fetch failed', { cause }))).toBe(
      'fetch failed: refused by ::1; by 127.0.0.1',
    );
    expect(reasonOf(new Error('it said: no', { cause: new Error('no') }))).toBe('it said: no');
    expect(reasonOf(new RangeError(''))).toBe('RangeError');
    expect(reasonOf('no disk')).toBe('no disk');
  });
});

describe('a text without credentials', () => {
  it.each([
    ['connect postgres://me:p@ss@db:5432/main failed', 'connect postgres://db:5432/main failed'],
    ['http://me@a/ and redis://:secret@b', 'http://a/ and redis://b'],
    ['cannot get "http://a/b=c?token=secret&all" x=1', 'cannot get "http://a/b=c?token=…&all" x=1'],
    ['GET http://a/?token=…: 200', 'GET http://a/?token=…: 200'],
    ['see http://a/@me, or me@a', 'see http://a/@me, or me@a'],
  ])('keeps the rest: %s', (text, shown) => {
    expect(withoutCredentials(text)).toBe(shown);
  });
});
