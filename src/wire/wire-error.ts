/** The error that the codec throws internally for invalid bytes. The codec's public functions catch it. */

import type { DropReason } from '../core/codec.ts';

/** Signals an invalid message from the network. This error is always caught inside `wire/`. */
export class WireError extends Error {
  override readonly name = 'WireError';
  readonly reason: DropReason;

  constructor(reason: DropReason, text: string) {
    super(text);
    this.reason = reason;
  }
}

/**
 * Errors that are created once and reused, because invalid packets can arrive at a high rate. Creating an error
 * captures a stack trace, which takes longer than reading a valid packet.
 */
export const wireErrors = {
  empty: new WireError('empty', 'nothing inside'),
  truncated: new WireError('truncated', 'the message ends early'),
  malformed: new WireError('malformed', 'a field has a value that it cannot have'),
  unknownType: new WireError('unknown-type', 'unknown message type'),
  checksum: new WireError('checksum', 'the checksum is wrong'),
  undecryptable: new WireError('undecryptable', 'no installed key decrypts the message'),
  notEncrypted: new WireError('not-encrypted', 'the message is not encrypted, but a key is set'),
  encrypted: new WireError('encrypted', 'the message is encrypted, but no key is set'),
  label: new WireError('label', 'the label is not the expected one'),
  compression: new WireError('compression', 'the compressed data cannot be read'),
  tooLarge: new WireError('too-large', 'the message is larger than the limit'),
  tooNested: new WireError('too-nested', 'the message is nested too deeply'),
} as const;

/** Returns the drop reason of a codec error. Any other error indicates a bug in Folkmoot, and is rethrown. */
export function dropReasonOf(error: unknown): DropReason {
  if (error instanceof WireError) return error.reason;
  throw error;
}

/** Checks a value before it is sent. A false `condition` indicates a bug in Folkmoot, and causes a `RangeError`. */
export function assertSendable(condition: boolean, text: string): asserts condition {
  if (!condition) throw new RangeError(`not sendable: ${text}`);
}
