/** Reads the memberlist messages of a packet. `stream-body.ts` reads those of a stream. */

import type { PacketMessage } from '../model/messages/message.ts';
import * as shapes from './memberlist-messages.ts';
import { messageBytes } from './message-bytes.ts';
import { messageTypes } from './message-types.ts';
import { MsgpackReader } from './msgpack-reader.ts';
import { wireErrors } from './wire-error.ts';

/**
 * Reads one message of a packet from `bytes[start, end)`, beginning with its type byte. As in Go, bytes after the
 * message are ignored. Throws a `WireError` if the message is invalid.
 */
export function readPacketMessage(bytes: Uint8Array, start: number, end: number): PacketMessage {
  if (start >= end) throw wireErrors.empty;
  const type = bytes[start] as number;
  if (type === messageTypes.user) {
    const payload = messageBytes(end - start - 1);
    payload.set(bytes.subarray(start + 1, end));
    return { kind: 'user', payload };
  }
  const reader = new MsgpackReader(bytes, start + 1, end);
  switch (type) {
    case messageTypes.ping:
      return shapes.ping.read(reader);
    case messageTypes.indirectPing:
      return shapes.indirectPing.read(reader);
    case messageTypes.ack:
      return shapes.ack.read(reader);
    case messageTypes.nack:
      return shapes.nack.read(reader);
    case messageTypes.suspect:
      return shapes.suspect.read(reader);
    case messageTypes.alive:
      return shapes.alive.read(reader);
    case messageTypes.dead:
      return shapes.dead.read(reader);
    default:
      throw wireErrors.unknownType;
  }
}
