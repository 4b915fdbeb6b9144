/** Reads Serf's messages, which travel inside memberlist's user messages. */

import type { Bytes, Uint64 } from '../model/message.ts';
import type {
  JoinIntent,
  LeaveIntent,
  Relay,
  SerfMessage,
  UserEventMessage,
} from '../model/serf-message.ts';
import { readCatalogueMessage } from './catalogue-reader.ts';
import { fieldCount, StructFields } from './fields.ts';
import { serfTypes } from './message-types.ts';
import { copyBytes, MsgpackReader } from './msgpack-reader.ts';
import {
  readConflictResponse,
  readKeyRequest,
  readKeyResponse,
  readQuery,
  readQueryResponse,
} from './query-reader.ts';
import { readRefusalReport } from './refusal-report.ts';
import { readState } from './serf-state-reader.ts';
import { bytesOrNull, int, text } from './shape.ts';
import { goStruct, named } from './struct.ts';
import { wireErrors } from './wire-error.ts';

/**
 * Maximum nesting depth of relay messages. Folkmoot reads each inner message to check that it is safe to forward, and
 * this limit stops the recursion. Serf never nests relay messages, but an attacker could.
 */
const relayNestingMax = 2;

// Fields are listed in Go's order of declaration. The order matters if a struct arrives as an array.
const leaveFields = new StructFields('LTime', 'Node', 'Prune');
const joinFields = new StructFields('LTime', 'Node');
const eventFields = new StructFields('LTime', 'Name', 'Payload', 'CC');

type Destination = Pick<Relay, 'destinationAddress' | 'destinationPort' | 'destinationZone'>;

const destinationShape = goStruct<Destination>({
  destinationAddress: named('IP', bytesOrNull),
  destinationPort: named('Port', int),
  destinationZone: named('Zone', text),
});
const relayHeaderShape = goStruct({
  destination: named('DestAddr', destinationShape),
  destinationName: named('DestName', text),
});

/**
 * Reads one Serf message, starting with its type byte. Bytes after the message are ignored, as in Serf. Throws a
 * `WireError` if the message is invalid, or if forwarding it would crash a Serf agent.
 */
export function readSerfMessage(bytes: Uint8Array, relayNesting = 0): SerfMessage {
  if (bytes.length === 0) throw wireErrors.empty;
  const reader = new MsgpackReader(bytes, 1);
  switch (bytes[0]) {
    case serfTypes.leaveIntent:
      return readLeaveIntent(reader);
    case serfTypes.joinIntent:
      return readJoinIntent(reader);
    case serfTypes.pushPull:
      return readState(reader);
    case serfTypes.userEvent:
      return readUserEvent(reader);
    case serfTypes.query:
      return readQuery(reader);
    case serfTypes.queryResponse:
      return readQueryResponse(reader);
    case serfTypes.conflictResponse:
      return readConflictResponse(reader);
    case serfTypes.keyRequest:
      return readKeyRequest(reader);
    case serfTypes.keyResponse:
      return readKeyResponse(reader);
    case serfTypes.relay:
      return readRelay(reader, bytes, relayNesting);
    case serfTypes.catalogue:
      return readCatalogueMessage(bytes);
    case serfTypes.refusalReport:
      return readRefusalReport(reader);
    default:
      throw wireErrors.unknownType;
  }
}

function readLeaveIntent(reader: MsgpackReader): LeaveIntent {
  let time: Uint64 = 0;
  let node = '';
  let prune = false;
  const shape = reader.struct();
  for (let index = 0; index < fieldCount(shape); index += 1) {
    switch (reader.field(leaveFields, shape, index)) {
      case 'LTime':
        time = reader.uint64();
        break;
      case 'Node':
        node = reader.text();
        break;
      case 'Prune':
        prune = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return { kind: 'leave-intent', time, node, prune };
}

function readJoinIntent(reader: MsgpackReader): JoinIntent {
  let time: Uint64 = 0;
  let node = '';
  const shape = reader.struct();
  for (let index = 0; index < fieldCount(shape); index += 1) {
    switch (reader.field(joinFields, shape, index)) {
      case 'LTime':
        time = reader.uint64();
        break;
      case 'Node':
        node = reader.text();
        break;
      default:
        reader.skip();
    }
  }
  return { kind: 'join-intent', time, node };
}

function readUserEvent(reader: MsgpackReader): UserEventMessage {
  let time: Uint64 = 0;
  let name = '';
  let payload: Bytes | null = null;
  let coalesce = false;
  const shape = reader.struct();
  for (let index = 0; index < fieldCount(shape); index += 1) {
    switch (reader.field(eventFields, shape, index)) {
      case 'CC':
        coalesce = reader.bool();
        break;
      case 'LTime':
        time = reader.uint64();
        break;
      case 'Name':
        name = reader.text();
        break;
      case 'Payload':
        payload = reader.bytesOrNull();
        break;
      default:
        reader.skip();
    }
  }
  return { kind: 'user-event', time, name, payload, coalesce };
}

function readRelay(reader: MsgpackReader, bytes: Uint8Array, nesting: number): Relay {
  const { destination, destinationName } = relayHeaderShape.read(reader);
  const message = copyBytes(bytes, reader.position, bytes.length);
  refuseDangerousCargo(message, nesting);
  return { kind: 'relay', ...destination, destinationName, message };
}

/**
 * Throws a `WireError` if a relayed message could crash the Serf agent that receives it. Only queries and relay
 * messages are dangerous, so the function checks only those two types.
 */
function refuseDangerousCargo(message: Bytes, nesting: number): void {
  if (message.length === 0) throw wireErrors.empty;
  if (message[0] !== serfTypes.query && message[0] !== serfTypes.relay) return;
  if (nesting >= relayNestingMax) throw wireErrors.tooNested;
  readSerfMessage(message, nesting + 1);
}
