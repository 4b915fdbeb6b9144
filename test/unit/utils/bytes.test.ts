import { expect, it } from 'vitest';
import { binaryText, bytesOfBinary, noBytes, sameBytes } from '../../../src/utils/bytes.ts';

it('the comparison of bytes treats nil as empty', () => {
  expect(sameBytes(Uint8Array.of(1, 2), Uint8Array.of(1, 2))).toBe(true);
  expect(sameBytes(Uint8Array.of(1, 2), Uint8Array.of(1, 3))).toBe(false);
  expect(sameBytes(Uint8Array.of(1, 2), Uint8Array.of(1))).toBe(false);
  expect(sameBytes(null, noBytes)).toBe(true);
  expect(sameBytes(null, null)).toBe(true);
  expect(sameBytes(null, Uint8Array.of(0))).toBe(false);
});

it.each([0, 256, 4_097, 300_000])('%i bytes are stored as text without loss', (length) => {
  const bytes = Uint8Array.from({ length }, (_, at) => at + (at >> 8));
  const text = binaryText(bytes);
  expect(text).toBe(Buffer.from(bytes).toString('latin1'));
  expect(Buffer.compare(bytesOfBinary(text), bytes)).toBe(0);
});
