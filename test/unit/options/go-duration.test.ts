/** Durations as Go reads and writes them. */

import { describe, expect, it } from 'vitest';

import { formatGoDuration, parseGoDuration } from '../../../src/options/go-duration.ts';

describe('a duration in Go’s form', () => {
  // Go: TestDecodeConfig
  it.each([
    ['0', 0],
    ['15s', 15_000],
    ['1m30s', 90_000],
    ['1.5h', 5_400_000],
    ['250ms', 250],
    ['.5s', 500],
    ['1.s', 1_000],
    ['+2s', 2_000],
    ['-2s', -2_000],
    ['1500us', 1.5],
    ['1h2m3s4ms', 3_723_004],
  ])('%s is %d ms', (text, milliseconds) => {
    expect(parseGoDuration(text)).toBeCloseTo(milliseconds, 9);
  });

  it.each(['', 'abc', '15', '1x', '1s2', ' 1s', '1s ', '1e3s', '--1s', '.s', '1d'])(
    '“%s” is refused',
    (text) => {
      expect(parseGoDuration(text)).toBeUndefined();
    },
  );

  it.each([
    [0, '0s'],
    [500, '500ms'],
    [1_000, '1s'],
    [1_500, '1.5s'],
    [90_000, '1m30s'],
    [86_400_000, '24h0m0s'],
  ])('%d ms are written %s', (milliseconds, text) => {
    expect(formatGoDuration(milliseconds)).toBe(text);
    expect(parseGoDuration(text)).toBe(milliseconds);
  });
});
