/** Writes memberlist's messages as Go does: a type byte, followed by a map with sorted keys. */

import type { Message, PushPull } from '../model/messages/message.ts';
import { limits } from './limits.ts';
import * as shapes from './memberlist-messages.ts';
import { messageBytes } from './message-bytes.ts';
import { messageTypes } from './message-types.ts';
import { MsgpackWriter } from './msgpack-writer.ts';
import type { Dialect } from './msgpack-writer.ts';
import { writeTyped } from './struct.ts';
import { assertSendable } from './wire-error.ts';

const scratch = { old: new MsgpackWriter('old'), new: new MsgpackWriter('new') };

/**
 * Encodes a message for a stream. The encoding is the same as for a packet, except that a user message includes its
 * length. Throws a `RangeError` if a value does not fit its field.
 */
export function encodeStreamMessage(message: Message, dialect: Dialect = 'old'): Uint8Array {
  if (message.kind !== 'user') return encodeMessage(message, dialect);
  const { payload } = message;
  assertSendable(payload.length <= limits.streamUserBytesMax, `${payload.length} bytes to a user`);
  const writer = start(dialect);
  writeTyped(writer, messageTypes.user, shapes.userHeader, { userBytes: payload.length });
  writer.plain(payload);
  return writer.finishMessage();
}

/** Encodes a message for a packet. Throws a `RangeError` if a value does not fit its field. */
export function encodeMessage(message: Message, dialect: Dialect = 'old'): Uint8Array {
  if (message.kind === 'user') return userMessage(message.payload);
  const writer = start(dialect);
  writeMessage(writer, message);
  return writer.finishMessage();
}

/** Every event that a node forwards is wrapped here, so the payload is copied only once. */
export function userMessage(payload: Uint8Array): Uint8Array {
  const bytes = messageBytes(payload.length + 1);
  bytes[0] = messageTypes.user;
  bytes.set(payload, 1);
  return bytes;
}

function start(dialect: Dialect): MsgpackWriter {
  const writer = scratch[dialect];
  writer.reset();
  return writer;
}

function writeMessage(writer: MsgpackWriter, message: Exclude<Message, { kind: 'user' }>): void {
  switch (message.kind) {
    case 'ping':
      return writeTyped(writer, messageTypes.ping, shapes.ping, message);
    case 'indirect-ping':
      return writeTyped(writer, messageTypes.indirectPing, shapes.indirectPing, message);
    case 'ack':
      return writeTyped(writer, messageTypes.ack, shapes.ack, message);
    case 'nack':
      return writeTyped(writer, messageTypes.nack, shapes.nack, message);
    case 'suspect':
      return writeTyped(writer, messageTypes.suspect, shapes.suspect, message);
    case 'alive':
      return writeTyped(writer, messageTypes.alive, shapes.alive, message);
    case 'dead':
      return writeTyped(writer, messageTypes.dead, shapes.dead, message);
    case 'error':
      return writeTyped(writer, messageTypes.error, shapes.error, message);
    case 'push-pull':
      return writePushPull(writer, message);
    default:
      return message satisfies never;
  }
}

function writePushPull(writer: MsgpackWriter, message: PushPull): void {
  const { nodes, userState } = message;
  assertSendable(nodes.length <= limits.streamNodesMax, `${nodes.length} nodes`);
  assertSendable(
    userState.length <= limits.streamUserBytesMax,
    `${userState.length} bytes of state`,
  );
  const header = { join: message.join, nodeCount: nodes.length, userBytes: userState.length };
  writeTyped(writer, messageTypes.pushPull, shapes.pushPullHeader, header);
  for (const node of nodes) shapes.nodeEntry.write(writer, node);
  writer.plain(userState);
}
