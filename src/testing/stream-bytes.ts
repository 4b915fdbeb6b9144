/**
 * Simulates streams as bytes: one side reads what the other writes, in pieces as a network delivers
 * them.
 */

import type { DropReason } from '../core/codec.ts';
import type { ExchangeFailure } from '../core/input.ts';
import { StreamReader } from '../wire/stream.ts';
import type { StreamRead } from '../wire/stream.ts';
import type { Security } from '../wire/security.ts';

/** Everything that arrived on a stream until its writer had finished. */
export interface StreamBytes {
  readonly bytes: Uint8Array;
  /** The position at which the network split the bytes, or 0 if they arrived in one piece. */
  readonly cutAt: number;
  readonly security: Security;
  /** Whether the reader has dialled the stream. */
  readonly isDialer: boolean;
}

/** Reads the single message of a stream. Fails if the bytes do not contain a complete one. */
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

/** The failure that the dialler's engine receives for a reply that could not be decoded. */
export function unreadable(reason: DropReason, text: string): ExchangeFailure {
  const isSecret =
    reason === 'undecryptable' || reason === 'not-encrypted' || reason === 'encrypted';
  return { reason: isSecret ? 'undecryptable' : 'unreadable', text };
}
