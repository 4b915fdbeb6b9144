/** The checksum of packets on a Node.js that lacks `zlib.crc32`. */

import { crc32 } from 'node:zlib';

import { expect, it } from 'vitest';

import { crc32ByGzip } from '../../../src/wire/crc32.ts';

it.each([0, 1, 1_400, 65_536])('the fallback gives the checksum of zlib for %i bytes', (length) => {
  const bytes = Uint8Array.from({ length: length + 5 }, (_, index) => index * 31).subarray(5);
  expect(crc32ByGzip(bytes)).toBe(crc32(bytes));
});
