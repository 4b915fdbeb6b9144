/** The checksum of a packet. */

import zlib from 'node:zlib';

/** Node.js 21, 22.0 and 22.1 lack `zlib.crc32`. The trailer of gzip begins with the same checksum (RFC 1952). */
export function crc32ByGzip(bytes: Uint8Array): number {
  const stored = zlib.gzipSync(bytes, { level: 0, memLevel: 1, windowBits: 9 });
  return stored.readUInt32LE(stored.length - 8);
}

export const crc32: (bytes: Uint8Array) => number = zlib.crc32 ?? crc32ByGzip;
