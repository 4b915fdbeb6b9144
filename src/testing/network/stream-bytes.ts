/** Simulates the bytes of a stream. The reader gets the writer's bytes in pieces, as on a real network. */

import type { DropReason } from '../../core/codec.ts';
import type { ExchangeFailure } from '../../core/input.ts';
import { StreamReader } from '../../wire/stream.ts';
import type { StreamRead } from '../../wire/stream.ts';
import type { Security } from '../../wire/security.ts';

/** All bytes that were sent in one direction of a stream. */
export interface StreamBytes {
  readonly bytes: Uint8Array;
  /** The position at which the network split the bytes, or 0 if they arrived in one piece. */
  readonly cutAt: number;
  readonly security: Security;
  /** Whether the node that reads these bytes is the node that opened the stream. */
  readonly isDialer: boolean;
}

/** Reads the single message of a stream. Returns a failure if the bytes do not contain a complete message. */
export function readStream(stream: StreamBytes): Exclude<StreamRead, { kind: 'more' }> {
  const { bytes, cutAt, security, isDialer } = stream;
  const reader = new StreamReader({ security, isDialer });
  const first = reader.push(bytes.subarray(0, cutAt));
  if (first.kind !== 'more') return first;
  const second = reader.push(bytes.subarray(cutAt));
  if (second.kind !== 'more') return second;
  const end = reader.end();
  if (end.kind !== 'more') return end;
  return { kind: 'failed', reason: 'truncated', text: 'the stream ended early', answer: false };
}

/** Returns the failure to report to the engine when a reply cannot be decoded. */
export function unreadable(reason: DropReason, text: string): ExchangeFailure {
  const isSecret =
    reason === 'undecryptable' || reason === 'not-encrypted' || reason === 'encrypted';
  return { reason: isSecret ? 'undecryptable' : 'unreadable', text };
}
