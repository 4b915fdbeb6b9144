/** Decodes DNS messages from untrusted senders. */

import { decode } from 'dns-packet';
import type { DecodedPacket } from 'dns-packet';

export const dnsHeaderBytes = 12;

/** The offsets of the header's four counts: questions, answers, authority records and additional records. */
const countOffsets = [4, 6, 8, 10];

/**
 * Decodes a DNS message. Returns `undefined` if the message is malformed or exceeds a limit.
 * The header states the number of records. That number is checked before decoding, because dns-packet trusts it.
 * With a forged number, decoding a 100-byte message could take 0.3 s.
 */
export function decodeDns(
  bytes: Uint8Array,
  { bytesMax, recordsMax }: { readonly bytesMax: number; readonly recordsMax: number },
): DecodedPacket | undefined {
  if (bytes.length < dnsHeaderBytes || bytes.length > bytesMax) return undefined;
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const records = countOffsets.reduce((sum, offset) => sum + buffer.readUInt16BE(offset), 0);
  if (records > recordsMax) return undefined;
  try {
    return decode(buffer);
  } catch {
    return undefined;
  }
}
