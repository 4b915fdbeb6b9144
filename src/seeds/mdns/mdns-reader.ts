/** Decodes mDNS messages. */

import type { Packet } from 'dns-packet';

import { decodeDns } from '../../system/network/decode-dns.ts';

/** Maximum size of an mDNS message, according to RFC 6762. */
export const mdnsMessageBytesMax = 9_000;

/** Maximum total number of questions and records in a message. Folkmoot's own responses have four records. */
export const mdnsRecordsMax = 512;

/** Decodes an mDNS message. Returns `undefined` if the message is malformed or too large. */
export function readMessage(bytes: Uint8Array): Packet | undefined {
  return decodeDns(bytes, { bytesMax: mdnsMessageBytesMax, recordsMax: mdnsRecordsMax });
}
