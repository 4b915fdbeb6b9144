/** Reads the headers and node entries of push/pull messages, and the header of a user message on a stream. */

import type { Bytes, NodeEntry } from '../model/message.ts';
import { fieldCount, StructFields } from './fields.ts';
import { limits } from './limits.ts';
import type { MsgpackReader } from './msgpack-reader.ts';
import { bool, int } from './shape.ts';
import { goStruct, named } from './struct.ts';
import { wireErrors } from './wire-error.ts';
import { portMax } from '../model/default-ports.ts';

const uint32Max = 0xffffffff;
const none: Bytes = new Uint8Array(0);

// Fields are listed in Go's order of declaration. The order matters if a struct arrives as an array.
const nodeFields = new StructFields('Name', 'Addr', 'Port', 'Meta', 'Incarnation', 'State', 'Vsn');
const headerShape = goStruct<PushPullHeader>({
  nodeCount: named('Nodes', int),
  userBytes: named('UserStateLen', int),
  join: named('Join', bool),
});
const userShape = goStruct({ userBytes: named('UserMsgLen', int) });

export interface PushPullHeader {
  readonly join: boolean;
  readonly nodeCount: number;
  readonly userBytes: number;
}

/**
 * Reads the header of a push/pull message. Throws a `WireError` if a count is too large or negative. A negative count
 * would crash a Serf agent.
 */
export function readPushPullHeader(reader: MsgpackReader): PushPullHeader {
  const header = headerShape.read(reader);
  requireCount(header.nodeCount, limits.streamNodesMax);
  requireCount(header.userBytes, limits.streamUserBytesMax);
  return header;
}

/** Reads the header of a user message and returns the size of its payload. */
export function readUserHeader(reader: MsgpackReader): number {
  const { userBytes } = userShape.read(reader);
  requireCount(userBytes, limits.streamUserBytesMax);
  return userBytes;
}

export function readNodeEntry(reader: MsgpackReader): NodeEntry {
  let name = '';
  let address = none;
  let port = 0;
  let meta: Bytes | null = null;
  let incarnation = 0;
  let state = 0;
  let versions: Bytes | null = null;
  const shape = reader.struct();
  for (let index = 0; index < fieldCount(shape); index += 1) {
    switch (reader.field(nodeFields, shape, index)) {
      case 'Addr':
        address = reader.byteString();
        break;
      case 'Incarnation':
        incarnation = reader.uint(uint32Max);
        break;
      case 'Meta':
        meta = reader.bytesOrNull();
        break;
      case 'Name':
        name = reader.text();
        break;
      case 'Port':
        port = reader.uint(portMax);
        break;
      case 'State':
        state = reader.int();
        break;
      case 'Vsn':
        versions = reader.bytesOrNull();
        break;
      default:
        reader.skip();
    }
  }
  return { name, address, port, meta, incarnation, state, versions };
}

function requireCount(count: number, max: number): void {
  if (count < 0) throw wireErrors.malformed;
  if (count > max) throw wireErrors.tooLarge;
}
