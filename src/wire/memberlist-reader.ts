/**
 * Reads memberlist's messages. Each frequent message type has its own reading function, because a generic reader that
 * follows a schema would be 5 to 25% slower.
 */

import type {
  Ack,
  Alive,
  Bytes,
  Dead,
  IndirectPing,
  PacketMessage,
  Ping,
  StreamError,
  Suspect,
} from '../model/message.ts';
import { fieldCount, StructFields } from './fields.ts';
import { messageBytes } from './message-bytes.ts';
import { messageTypes } from './message-types.ts';
import { MsgpackReader } from './msgpack-reader.ts';
import { bool, text, uintUpTo } from './shape.ts';
import type { ValueShape } from './shape.ts';
import { goStruct, named } from './struct.ts';
import { wireErrors } from './wire-error.ts';
import { portMax } from '../model/default-ports.ts';

const uint8Max = 0xff;
const uint32Max = 0xffffffff;
const none: Bytes = new Uint8Array(0);

// The fields of each struct, in Go's order of declaration. The order matters if a struct arrives as an array.
const pingFields = new StructFields(
  'SeqNo',
  'Node',
  'SourceAddr',
  'SourcePort',
  'SourceNode',
  'Tethers',
);
const ackFields = new StructFields('SeqNo', 'Payload', 'Tethers');
const suspectFields = new StructFields('Incarnation', 'Node', 'From', 'Provisional');
const aliveFields = new StructFields('Incarnation', 'Node', 'Addr', 'Port', 'Meta', 'Vsn');

const uint32 = uintUpTo(uint32Max);
const portNumber = uintUpTo(portMax);
const ipBytes: ValueShape<Bytes> = {
  zero: () => none,
  write: (writer, value) => writer.bytes(value),
  read: (reader) => reader.byteString(),
};
const indirectPingShape = goStruct<Omit<IndirectPing, 'kind'>>({
  sequence: named('SeqNo', uint32),
  target: named('Target', ipBytes),
  port: named('Port', portNumber),
  node: named('Node', text),
  nack: named('Nack', bool),
  sourceAddress: named('SourceAddr', ipBytes),
  sourcePort: named('SourcePort', portNumber),
  sourceNode: named('SourceNode', text),
});
const nackShape = goStruct({ sequence: named('SeqNo', uint32) });
const errorShape = goStruct({ text: named('Error', text) });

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
      return readPing(reader);
    case messageTypes.indirectPing:
      return { kind: 'indirect-ping', ...indirectPingShape.read(reader) };
    case messageTypes.ack:
      return readAck(reader);
    case messageTypes.nack:
      return { kind: 'nack', ...nackShape.read(reader) };
    case messageTypes.suspect:
      return readAccusation(reader, 'suspect');
    case messageTypes.alive:
      return readAlive(reader);
    case messageTypes.dead:
      return readAccusation(reader, 'dead');
    default:
      throw wireErrors.unknownType;
  }
}

export function readPing(reader: MsgpackReader): Ping {
  let sequence = 0;
  let node = '';
  let sourceAddress = none;
  let sourcePort = 0;
  let sourceNode = '';
  let tethers: number | undefined;
  const shape = reader.struct();
  for (let index = 0; index < fieldCount(shape); index += 1) {
    switch (reader.field(pingFields, shape, index)) {
      case 'Node':
        node = reader.text();
        break;
      case 'SeqNo':
        sequence = reader.uint(uint32Max);
        break;
      case 'SourceAddr':
        sourceAddress = reader.byteString();
        break;
      case 'SourceNode':
        sourceNode = reader.text();
        break;
      case 'SourcePort':
        sourcePort = reader.uint(portMax);
        break;
      case 'Tethers':
        tethers = reader.uint(uint8Max);
        break;
      default:
        reader.skip();
    }
  }
  const ping: Ping = { kind: 'ping', sequence, node, sourceAddress, sourcePort, sourceNode };
  return tethers === undefined ? ping : { ...ping, tethers };
}

export function readAck(reader: MsgpackReader): Ack {
  let sequence = 0;
  let payload: Ack['payload'] = null;
  let tethers: number | undefined;
  const shape = reader.struct();
  for (let index = 0; index < fieldCount(shape); index += 1) {
    switch (reader.field(ackFields, shape, index)) {
      case 'Payload':
        payload = reader.bytesOrNull();
        break;
      case 'Tethers':
        tethers = reader.uint(uint8Max);
        break;
      case 'SeqNo':
        sequence = reader.uint(uint32Max);
        break;
      default:
        reader.skip();
    }
  }
  const ack: Ack = { kind: 'ack', sequence, payload };
  return tethers === undefined ? ack : { ...ack, tethers };
}

function readAccusation(reader: MsgpackReader, kind: 'suspect' | 'dead'): Suspect | Dead {
  let incarnation = 0;
  let node = '';
  let from = '';
  let isProvisional = false;
  const shape = reader.struct();
  for (let index = 0; index < fieldCount(shape); index += 1) {
    switch (reader.field(suspectFields, shape, index)) {
      case 'From':
        from = reader.text();
        break;
      case 'Incarnation':
        incarnation = reader.uint(uint32Max);
        break;
      case 'Node':
        node = reader.text();
        break;
      case 'Provisional':
        isProvisional = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  if (isProvisional && kind === 'suspect') return { kind, incarnation, node, from, isProvisional };
  return { kind, incarnation, node, from };
}

function readAlive(reader: MsgpackReader): Alive {
  let incarnation = 0;
  let node = '';
  let address = none;
  let port = 0;
  let meta: Alive['meta'] = null;
  let versions: Alive['versions'] = null;
  const shape = reader.struct();
  for (let index = 0; index < fieldCount(shape); index += 1) {
    switch (reader.field(aliveFields, shape, index)) {
      case 'Addr':
        address = reader.byteString();
        break;
      case 'Incarnation':
        incarnation = reader.uint(uint32Max);
        break;
      case 'Meta':
        meta = reader.bytesOrNull();
        break;
      case 'Node':
        node = reader.text();
        break;
      case 'Port':
        port = reader.uint(portMax);
        break;
      case 'Vsn':
        versions = reader.bytesOrNull();
        break;
      default:
        reader.skip();
    }
  }
  return { kind: 'alive', incarnation, node, address, port, meta, versions };
}

export function readError(reader: MsgpackReader): StreamError {
  return { kind: 'error', ...errorShape.read(reader) };
}
