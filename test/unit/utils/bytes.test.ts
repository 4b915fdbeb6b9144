import { expect, it } from 'vitest';
import { noBytes, sameBytes } from '../../../src/utils/bytes.ts';

it('the comparison of bytes treats nil as empty', () => {
  expect(sameBytes(Uint8Array.of(1, 2), Uint8Array.of(1, 2))).toBe(true);
  expect(sameBytes(Uint8Array.of(1, 2), Uint8Array.of(1, 3))).toBe(false);
  expect(sameBytes(Uint8Array.of(1, 2), Uint8Array.of(1))).toBe(false);
  expect(sameBytes(null, noBytes)).toBe(true);
  expect(sameBytes(null, null)).toBe(true);
  expect(sameBytes(null, Uint8Array.of(0))).toBe(false);
});
