/** Compresses, encrypts and labels stream messages. A connection carries one message in each direction. */

import type { StreamMessage } from '../model/messages/message.ts';
import { compress } from './compression.ts';
import { seal, sealedBytes } from './encryption.ts';
import type { EncryptionVersion } from './encryption.ts';
import { labelBytes, labelledBytes, writeLabel } from './label.ts';
import { limits } from './limits.ts';
import { encodeStreamMessage } from './memberlist-writer.ts';
import { outgoing } from './security.ts';
import type { Security } from './security.ts';
import { envelopeHeaderBytes, streamAssociated, writeEnvelopeHeader } from './stream-envelope.ts';
import { assertSendable } from './wire-error.ts';

export { StreamReader } from './stream-reader.ts';
export type { StreamRead } from './stream-reader.ts';

export interface SealStreamOptions {
  readonly security: Security;
  /** Whether to compress the message. Unlike a packet, a stream message is compressed even if that makes it longer. */
  readonly compression: boolean;
  /**
   * Whether this node opened the connection. If so, this node writes the label header. The other node writes no label
   * header. With encryption, both nodes include the label in the authenticated data.
   */
  readonly isDialer: boolean;
  /** A fixed nonce of 12 bytes, for tests. By default, the nonce is random. */
  readonly nonce?: Uint8Array;
  /** The version of memberlist's encryption format. The default is 1, which Serf uses. */
  readonly encryptionVersion?: EncryptionVersion;
}

/** Encodes a message for a stream. Throws a `RangeError` for a message that peers would reject. */
export function sealStream(message: StreamMessage, options: SealStreamOptions): Uint8Array {
  return sealStreamBytes(encodeStreamMessage(message), options);
}

/** Like {@link sealStream}, but takes an encoded message that starts with its type byte. */
export function sealStreamBytes(message: Uint8Array, options: SealStreamOptions): Uint8Array {
  const { compression, isDialer } = options;
  const security = outgoing(options.security);
  assertSendable(message.length > 0, 'an empty stream message');
  assertSendable(message.length <= limits.streamBytesMax, `${message.length} bytes on a stream`);
  const body = compression ? compress(message) : message;
  const header = isDialer ? labelBytes(security.label) : labelBytes('');
  const headerBytes = labelledBytes(header);
  if (security.keyring === undefined) {
    const bytes = new Uint8Array(headerBytes + body.length);
    bytes.set(body, writeLabel(bytes, header));
    return bytes;
  }
  const version = options.encryptionVersion ?? 1;
  const nonce = options.nonce ?? security.keyring.nonce();
  const length = sealedBytes(body.length, version);
  assertSendable(length <= limits.streamEncryptedBytesMax, `${length} encrypted bytes on a stream`);
  const bytes = new Uint8Array(headerBytes + envelopeHeaderBytes + length);
  const start = writeEnvelopeHeader(bytes, writeLabel(bytes, header), length);
  const associated = streamAssociated(length, security.label);
  seal(security.keyring.primary, [body], { bytes, start }, { version, nonce, associated });
  return bytes;
}
