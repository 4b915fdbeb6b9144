/** Writes the header of an encrypted stream message: a type byte and the length of the encrypted data. */

import { messageTypes } from './message-types.ts';
import { labelBytes } from './label.ts';

/** The size of the header: a type byte and a 32-bit length. */
export const envelopeHeaderBytes = 5;

/** Builds AES-GCM's additional authenticated data for a stream message: the header, followed by the label. */
export function streamAssociated(length: number, label: string): Uint8Array {
  const labelPart = labelBytes(label);
  const bytes = new Uint8Array(envelopeHeaderBytes + labelPart.length);
  writeEnvelopeHeader(bytes, 0, length);
  bytes.set(labelPart, envelopeHeaderBytes);
  return bytes;
}

/** Writes the header at `start`. Returns the index of the first byte after the header. */
export function writeEnvelopeHeader(bytes: Uint8Array, start: number, length: number): number {
  bytes[start] = messageTypes.encrypt;
  bytes[start + 1] = length >>> 24;
  bytes[start + 2] = length >>> 16;
  bytes[start + 3] = length >>> 8;
  bytes[start + 4] = length;
  return start + envelopeHeaderBytes;
}
