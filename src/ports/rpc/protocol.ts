/** Serf's RPC protocol, version 1: its commands, and the schemas of requests, responses and stream records. */

import { serializableMap } from '../../streams/json.ts';
import {
  bool,
  bytesOrNull,
  float,
  goList,
  goMap,
  int,
  int64,
  optional,
  text,
  uint64,
} from '../../wire/shape.ts';
import type { ValueShape, ValueOf } from '../../wire/shape.ts';
import { goStruct } from '../../wire/struct.ts';

export const protocolVersion = 1;

/** The header of each request. If a header omits a field, the server reuses the value from the previous header. */
export const requestHeader = goStruct({ Command: optional(text), Seq: optional(uint64) });

/** The header before each response and each stream record. Its field `Error` is empty on success. */
export const responseHeader = goStruct({ Seq: uint64, Error: text });

export const memberShape = goStruct({
  Name: text,
  Addr: bytesOrNull,
  Port: int,
  Tags: textMap(text),
  Status: text,
  ProtocolMin: int,
  ProtocolMax: int,
  ProtocolCur: int,
  DelegateMin: int,
  DelegateMax: int,
  DelegateCur: int,
});

const membersBody = goStruct({ Members: goList(memberShape) });

const keyRequest = goStruct({ Key: text });
const keyResponse = goStruct({
  Messages: textMap(text),
  Keys: textMap(int),
  NumNodes: int,
  NumErr: int,
  NumResp: int,
});

const coordinateShape = goStruct({
  Vec: goList(float),
  Error: float,
  Adjustment: float,
  Height: float,
});

/**
 * The schemas of each command's request body and response body. `undefined` means that the message has no body.
 * A failed command still gets a response body, except after a protocol error such as a missing handshake.
 */
export const commands = {
  handshake: { request: goStruct({ Version: int }), response: undefined },
  auth: { request: goStruct({ AuthKey: text }), response: undefined },
  event: {
    request: goStruct({ Name: text, Payload: bytesOrNull, Coalesce: bool }),
    response: undefined,
  },
  'force-leave': { request: goStruct({ Node: text, Prune: bool }), response: undefined },
  join: {
    request: goStruct({ Existing: goList(text), Replay: bool }),
    response: goStruct({ Num: int }),
  },
  members: { request: undefined, response: membersBody },
  'members-filtered': {
    request: goStruct({ Tags: textMap(text), Status: text, Name: text }),
    response: membersBody,
  },
  stream: { request: goStruct({ Type: text }), response: undefined },
  monitor: { request: goStruct({ LogLevel: text }), response: undefined },
  stop: { request: goStruct({ Stop: uint64 }), response: undefined },
  leave: { request: undefined, response: undefined },
  tags: {
    request: goStruct({ Tags: textMap(text), DeleteTags: goList(text) }),
    response: undefined,
  },
  query: {
    request: goStruct({
      FilterNodes: goList(text),
      FilterTags: textMap(text),
      RequestAck: bool,
      RelayFactor: int,
      /** The timeout in nanoseconds; 0 selects the agent's default. */
      Timeout: int64,
      Name: text,
      Payload: bytesOrNull,
    }),
    response: undefined,
  },
  respond: { request: goStruct({ ID: uint64, Payload: bytesOrNull }), response: undefined },
  'install-key': { request: keyRequest, response: keyResponse },
  'use-key': { request: keyRequest, response: keyResponse },
  'remove-key': { request: keyRequest, response: keyResponse },
  'list-keys': { request: undefined, response: keyResponse },
  stats: { request: undefined, response: textMap(textMap(text)) },
  'get-coordinate': {
    request: goStruct({ Node: text }),
    response: goStruct({ Coord: coordinateShape, Ok: bool }),
  },
} as const;

/** The commands of Serf's RPC protocol. */
export type CommandName = keyof typeof commands;

/** The body of a request, or `undefined` for a command that has none. */
export type RequestOf<C extends CommandName> = BodyOf<(typeof commands)[C]['request']>;
/** The body of a response, or `undefined` if the command responds without a body. */
export type ResponseOf<C extends CommandName> = BodyOf<(typeof commands)[C]['response']>;

type BodyOf<S> = S extends ValueShape<unknown> ? ValueOf<S> : undefined;

export function isCommandName(name: string): name is CommandName {
  return Object.hasOwn(commands, name);
}

/** The schemas of the three kinds of records in an event stream. The field `Event` holds the kind of event. */
export const memberEventRecord = goStruct({ Event: text, Members: goList(memberShape) });
export const userEventRecord = goStruct({
  Event: text,
  LTime: uint64,
  Name: text,
  Payload: bytesOrNull,
  Coalesce: bool,
});
export const queryEventRecord = goStruct({
  Event: text,
  ID: uint64,
  LTime: uint64,
  Name: text,
  Payload: bytesOrNull,
});

/** The schema that decodes any record of an event stream. Missing fields get their zero value. */
export const streamRecord = goStruct({
  Event: text,
  ID: uint64,
  LTime: uint64,
  Name: text,
  Payload: bytesOrNull,
  Coalesce: bool,
  Members: goList(memberShape),
});

/**
 * The body of a command that Folkmoot adds to Serf's protocol. The field `Json` holds the data as JSON text.
 * Stream records also have a `Type`: `more` (a value), `error` (an error message) or `done`.
 */
export const extensionBody = goStruct({ Json: text });
export const extensionRecord = goStruct({ Type: text, Json: text });

export const logRecord = goStruct({ Log: text });

/** A stream record that reports the progress of a query. `Type` is `ack`, `response` or `done`. */
export const queryRecord = goStruct({ Type: text, From: text, Payload: bytesOrNull });

export type RpcMember = ValueOf<typeof memberShape>;
export type KeyOperationResponse = ValueOf<typeof keyResponse>;
export type RpcCoordinate = ValueOf<typeof coordinateShape>;
export type StreamRecord = ValueOf<typeof streamRecord>;
export type ExtensionBody = ValueOf<typeof extensionBody>;
export type QueryRecord = ValueOf<typeof queryRecord>;

/** The error messages of Serf's Go agents. They must stay exact, because clients compare the text. */
export const rpcErrors = {
  unsupportedCommand: 'Unsupported command',
  unsupportedVersion: 'Unsupported IPC version',
  duplicateHandshake: 'Handshake already performed',
  handshakeRequired: 'Handshake required',
  monitorExists: 'Monitor already exists',
  invalidFilter: 'Invalid event filter',
  streamExists: 'Stream with given sequence exists',
  invalidQueryId: 'No pending queries matching ID',
  authRequired: 'Authentication required',
  invalidAuthToken: 'Invalid authentication token',
} as const;

/** A Go map that is readable in JSON, because the client hands decoded maps to its user. */
function textMap<T>(item: ValueShape<T>): ValueShape<ReadonlyMap<string, T> | null> {
  const shape = goMap(item);
  return {
    ...shape,
    read: (reader) => {
      const map = shape.read(reader);
      return map === null ? null : serializableMap(map);
    },
  };
}
