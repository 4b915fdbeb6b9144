/** Reads Serf's queries, their responses, and the payloads of internal queries. */

import type { Bytes, Uint64 } from '../model/message.ts';
import type {
  ConflictMember,
  ConflictResponse,
  KeyRequest,
  KeyResponse,
  Query,
  QueryResponse,
} from '../model/serf-message.ts';
import { fieldCount, StructFields } from './fields.ts';
import { isKeyQuery } from './message-types.ts';
import { readBytes, readList } from './msgpack-containers.ts';
import type { MsgpackReader } from './msgpack-reader.ts';
import { bool, bytesOrNull, goList, goMap, int, text, uintUpTo } from './shape.ts';
import { goStruct, named } from './struct.ts';
import { wireErrors } from './wire-error.ts';
import { portMax } from '../model/default-ports.ts';

const uint8Max = 0xff;
const uint32Max = 0xffffffff;
const none: Bytes = new Uint8Array(0);

// Fields are listed in Go's order of declaration. The order matters if a struct arrives as an array.
const queryFields = new StructFields(
  'LTime',
  'ID',
  'Addr',
  'Port',
  'SourceNode',
  'Filters',
  'Flags',
  'RelayFactor',
  'Timeout',
  'Name',
  'Payload',
);
const responseFields = new StructFields('LTime', 'ID', 'From', 'Flags', 'Payload');

const uint8 = uintUpTo(uint8Max);
const memberShape = goStruct<ConflictMember>({
  name: named('Name', text),
  address: named('Addr', bytesOrNull),
  port: named('Port', uintUpTo(portMax)),
  tags: named('Tags', goMap(text)),
  status: named('Status', int),
  protocolMin: named('ProtocolMin', uint8),
  protocolMax: named('ProtocolMax', uint8),
  protocolCurrent: named('ProtocolCur', uint8),
  delegateMin: named('DelegateMin', uint8),
  delegateMax: named('DelegateMax', uint8),
  delegateCurrent: named('DelegateCur', uint8),
});
const keyRequestShape = goStruct<Omit<KeyRequest, 'kind'>>({
  key: named('Key', bytesOrNull),
});
const keyResponseShape = goStruct<Omit<KeyResponse, 'kind'>>({
  result: named('Result', bool),
  message: named('Message', text),
  keys: named('Keys', goList(text)),
  primaryKey: named('PrimaryKey', text),
});

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };

/** Reads a query. Throws a `WireError` if forwarding the query would crash a Serf agent. */
export function readQuery(reader: MsgpackReader): Query {
  const query: Mutable<Query> = {
    kind: 'query',
    time: 0,
    id: 0,
    address: none,
    port: 0,
    sourceNode: '',
    filters: null,
    flags: 0,
    relayFactor: 0,
    timeoutNs: 0,
    name: '',
    payload: null,
  };
  const shape = reader.struct();
  for (let index = 0; index < fieldCount(shape); index += 1) {
    readQueryField(reader, shape, index, query);
  }
  // Reject the queries that crash Serf agents: a query with an empty filter, and a keyring query without a payload.
  if (query.filters?.some((filter) => filter.length === 0) === true) throw wireErrors.malformed;
  if (isKeyQuery(query.name) && (query.payload?.length ?? 0) === 0) throw wireErrors.malformed;
  return query;
}

function readQueryField(
  reader: MsgpackReader,
  shape: number,
  index: number,
  query: Mutable<Query>,
): void {
  switch (reader.field(queryFields, shape, index)) {
    case 'Addr':
      query.address = reader.byteString();
      return;
    case 'Filters':
      query.filters = readList(reader, readBytes);
      return;
    case 'Flags':
      query.flags = reader.uint(uint32Max);
      return;
    case 'ID':
      query.id = reader.uint(uint32Max);
      return;
    case 'LTime':
      query.time = reader.uint64();
      return;
    case 'Name':
      query.name = reader.text();
      return;
    case 'Payload':
      query.payload = reader.bytesOrNull();
      return;
    case 'Port':
      query.port = reader.uint(portMax);
      return;
    case 'RelayFactor':
      query.relayFactor = reader.uint(uint8Max);
      return;
    case 'SourceNode':
      query.sourceNode = reader.text();
      return;
    case 'Timeout':
      query.timeoutNs = reader.int64();
      return;
    default:
      reader.skip();
  }
}

export function readQueryResponse(reader: MsgpackReader): QueryResponse {
  let time: Uint64 = 0;
  let id = 0;
  let from = '';
  let flags = 0;
  let payload: Bytes | null = null;
  const shape = reader.struct();
  for (let index = 0; index < fieldCount(shape); index += 1) {
    switch (reader.field(responseFields, shape, index)) {
      case 'Flags':
        flags = reader.uint(uint32Max);
        break;
      case 'From':
        from = reader.text();
        break;
      case 'ID':
        id = reader.uint(uint32Max);
        break;
      case 'LTime':
        time = reader.uint64();
        break;
      case 'Payload':
        payload = reader.bytesOrNull();
        break;
      default:
        reader.skip();
    }
  }
  return { kind: 'query-response', time, id, from, flags, payload };
}

export function readConflictResponse(reader: MsgpackReader): ConflictResponse {
  return { kind: 'conflict-response', member: reader.isNil() ? null : memberShape.read(reader) };
}

export function readKeyRequest(reader: MsgpackReader): KeyRequest {
  return { kind: 'key-request', ...keyRequestShape.read(reader) };
}

export function readKeyResponse(reader: MsgpackReader): KeyResponse {
  return { kind: 'key-response', ...keyResponseShape.read(reader) };
}
