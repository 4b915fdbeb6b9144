/** Encodes TCP stream messages. Detects messages that are too large to send, which can occur in a huge cluster. */

import type { StreamMessage } from '../../model/messages/message.ts';
import { limits } from '../../wire/limits.ts';
import { encodeStreamMessage } from '../../wire/memberlist-writer.ts';
import type { Security } from '../../wire/security.ts';
import { sealStreamBytes } from '../../wire/stream.ts';

export interface SealedOptions {
  readonly security: Security;
  /** Minimum message size for compression. Shorter messages are sent uncompressed. */
  readonly compressedBytesMin: number;
  readonly isDialer: boolean;
}

/**
 * Maximum size of a message that is compressed to save bandwidth. Compressing 1 MB blocks the thread for 50 ms. So a
 * larger message is compressed only if it would otherwise be too large to send.
 */
export const compressedBytesMax = 2 * 1024 * 1024;

/** Maximum size of a message that can be encrypted without compression. A larger message must be compressed first. */
const plainBytesMax = limits.streamEncryptedBytesMax - 1024;

/** Encodes and encrypts a message. Returns `undefined` if the message exceeds the protocol's size limit. */
export function sealed(
  message: StreamMessage,
  { security, compressedBytesMin, isDialer }: SealedOptions,
): Uint8Array | undefined {
  try {
    const bytes = encodeStreamMessage(message);
    const isWorthIt = bytes.length <= compressedBytesMax || bytes.length > plainBytesMax;
    const compression = bytes.length >= compressedBytesMin && isWorthIt;
    return sealStreamBytes(bytes, { security, compression, isDialer });
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}
