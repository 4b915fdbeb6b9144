/** Serf's RPC protocol, version 1: its commands, and the schemas of requests, responses and stream records. */

import {
  bool,
  bytes,
  float,
  int,
  int64,
  list,
  optional,
  struct,
  text,
  textMap,
  uint64,
} from './shape.ts';
import type { ValueShape, ValueOf } from './shape.ts';

export const protocolVersion = 1;

/** The header of each request. If a header omits a field, the server reuses the value from the previous header. */
export const requestHeader = struct({ Command: optional(text), Seq: optional(uint64) });

/** The header before each response and each stream record. Its field `Error` is empty on success. */
export const responseHeader = struct({ Seq: uint64, Error: text });

export const memberShape = struct({
  Name: text,
  Addr: bytes,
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

const membersBody = struct({ Members: list(memberShape) });

const keyRequest = struct({ Key: text });
const keyResponse = struct({
  Messages: textMap(text),
  Keys: textMap(int),
  NumNodes: int,
  NumErr: int,
  NumResp: int,
});

const coordinateShape = struct({
  Vec: list(float),
  Error: float,
  Adjustment: float,
  Height: float,
});

/**
 * The schemas of each command's request body and response body. `undefined` means that the message has no body.
 * A failed command still gets a response body, except after a protocol error such as a missing handshake.
 */
export const commands = {
  handshake: { request: struct({ Version: int }), response: undefined },
  auth: { request: struct({ AuthKey: text }), response: undefined },
  event: {
    request: struct({ Name: text, Payload: bytes, Coalesce: bool }),
    response: undefined,
  },
  'force-leave': { request: struct({ Node: text, Prune: bool }), response: undefined },
  join: {
    request: struct({ Existing: list(text), Replay: bool }),
    response: struct({ Num: int }),
  },
  members: { request: undefined, response: membersBody },
  'members-filtered': {
    request: struct({ Tags: textMap(text), Status: text, Name: text }),
    response: membersBody,
  },
  stream: { request: struct({ Type: text }), response: undefined },
  monitor: { request: struct({ LogLevel: text }), response: undefined },
  stop: { request: struct({ Stop: uint64 }), response: undefined },
  leave: { request: undefined, response: undefined },
  tags: {
    request: struct({ Tags: textMap(text), DeleteTags: list(text) }),
    response: undefined,
  },
  query: {
    request: struct({
      FilterNodes: list(text),
      FilterTags: textMap(text),
      RequestAck: bool,
      RelayFactor: int,
      /** The timeout in nanoseconds; 0 selects the agent's default. */
      Timeout: int64,
      Name: text,
      Payload: bytes,
    }),
    response: undefined,
  },
  respond: { request: struct({ ID: uint64, Payload: bytes }), response: undefined },
  'install-key': { request: keyRequest, response: keyResponse },
  'use-key': { request: keyRequest, response: keyResponse },
  'remove-key': { request: keyRequest, response: keyResponse },
  'list-keys': { request: undefined, response: keyResponse },
  stats: { request: undefined, response: textMap(textMap(text)) },
  'get-coordinate': {
    request: struct({ Node: text }),
    response: struct({ Coord: coordinateShape, Ok: bool }),
  },
} as const;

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
export const memberEventRecord = struct({ Event: text, Members: list(memberShape) });
export const userEventRecord = struct({
  Event: text,
  LTime: uint64,
  Name: text,
  Payload: bytes,
  Coalesce: bool,
});
export const queryEventRecord = struct({
  Event: text,
  ID: uint64,
  LTime: uint64,
  Name: text,
  Payload: bytes,
});

/** The schema that decodes any record of an event stream. Missing fields get their zero value. */
export const streamRecord = struct({
  Event: text,
  ID: uint64,
  LTime: uint64,
  Name: text,
  Payload: bytes,
  Coalesce: bool,
  Members: list(memberShape),
});

/**
 * The body of a command that Folkmoot adds to Serf's protocol. The field `Json` holds the data as JSON text.
 * Stream records also have a `Type`: `more` (a value), `error` (an error message) or `done`.
 */
export const extensionBody = struct({ Json: text });
export const extensionRecord = struct({ Type: text, Json: text });

export const logRecord = struct({ Log: text });

/** A stream record that reports the progress of a query. `Type` is `ack`, `response` or `done`. */
export const queryRecord = struct({ Type: text, From: text, Payload: bytes });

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
