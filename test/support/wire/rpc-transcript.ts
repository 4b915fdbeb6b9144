/** The recorded conversations of test/vectors with RPC ports, taken apart into messages. */

import {
  commands,
  isCommandName,
  logRecord,
  memberEventRecord,
  queryEventRecord,
  queryRecord,
  requestHeader,
  responseHeader,
  streamRecord,
  userEventRecord,
} from '../../../src/ports/rpc/protocol.ts';
import { decodeValue, encodeValues, valueOf } from '../../../src/ports/rpc/messages.ts';
import type { ValueShape } from '../../../src/wire/shape.ts';
import { ValueReader } from '../../../src/ports/rpc/value-reader.ts';
import { fromHex, outcome, toHex } from './vectors.ts';

export interface Chunk {
  readonly from: 'client' | 'agent';
  readonly hex: string;
}

export interface Transcript {
  readonly command: string;
  readonly note: string;
  readonly agent: string;
  readonly client: string;
  readonly clientResult: string;
  readonly chunks: readonly Chunk[];
  readonly clientDecoded: readonly unknown[];
  readonly agentDecoded: readonly unknown[];
}

export interface Mishap {
  readonly name: string;
  readonly agent: string;
  readonly chunks: readonly Chunk[];
  readonly closedByAgent: boolean;
  readonly agentDecoded: readonly unknown[];
}

/** One value of a conversation: what it says, and its bytes as we write them. */
export interface Part {
  readonly value: unknown;
  readonly written: string;
}

/** What a client asks, in order. */
export interface Asked {
  readonly seq: number | bigint;
  readonly command: string;
  readonly body: unknown;
}

/** What an agent sends: a response, or a record of the stream `seq`. */
export interface Sent {
  readonly seq: number | bigint;
  readonly error: string;
  readonly body: unknown;
  readonly isRecord: boolean;
}

/** All that one side said. */
export function bytesFrom(side: Chunk['from'], chunks: readonly Chunk[]): Uint8Array {
  return fromHex(
    chunks
      .filter(({ from }) => from === side)
      .map(({ hex }) => hex)
      .join(''),
  );
}

/** The msgpack values of a stream of bytes. */
export function valuesOf(bytes: Uint8Array): readonly Uint8Array[] {
  const reader = new ValueReader();
  reader.push(bytes);
  const values: Uint8Array[] = [];
  for (let value = reader.next(2 ** 26); value !== undefined; value = reader.next(2 ** 26)) {
    values.push(value.slice());
  }
  return values;
}

/** A client's side: read by Folkmoot's shapes. */
export function readClient(bytes: Uint8Array): {
  readonly parts: readonly Part[];
  readonly asked: readonly Asked[];
} {
  const parts: Part[] = [];
  const asked: Asked[] = [];
  const values = valuesOf(bytes).values();
  // What a header leaves out is as in the one before.
  let seq: number | bigint = 0;
  let command = '';
  for (const value of values) {
    ({ Command: command = command, Seq: seq = seq } = decodeValue(requestHeader, value));
    parts.push(part(requestHeader, value));
    const shape = isCommandName(command) ? commands[command].request : undefined;
    const next = shape === undefined ? undefined : values.next().value;
    const body =
      next === undefined ? undefined : bodyPart(shape as unknown as ValueShape<unknown>, next);
    if (body !== undefined) parts.push(body.part);
    asked.push({ seq, command, body: body?.value });
  }
  return { parts, asked };
}

/** A body; `undefined` for one that is not of its shape, as in some mishaps. */
function bodyPart(
  shape: ValueShape<unknown>,
  bytes: Uint8Array,
): { readonly part: Part; readonly value: unknown } | undefined {
  const value = outcome(() => decodeValue(shape, bytes));
  return value === 'refused' ? undefined : { part: part(shape, bytes), value };
}

/** An agent's side: what its values are follows from what was asked. */
export function readAgent(
  bytes: Uint8Array,
  asked: readonly Asked[],
): { readonly parts: readonly Part[]; readonly sent: readonly Sent[] } {
  const parts: Part[] = [];
  const sent: Sent[] = [];
  const waiting = asked.map(({ seq, command }) => ({ seq: String(seq), command }));
  const values = valuesOf(bytes).values();
  for (const value of values) {
    const { Seq: seq, Error: error } = decodeValue(responseHeader, value);
    parts.push(part(responseHeader, value));
    const at = waiting.findIndex((one) => one.seq === String(seq));
    const [request] = at < 0 ? [] : waiting.splice(at, 1);
    const stream = asked.find((one) => String(one.seq) === String(seq))?.command;
    const isRecord = request === undefined;
    const shape = isRecord ? recordShape(stream, error) : bodyShape(request.command, error);
    const next = shape === undefined ? undefined : values.next().value;
    if (shape === undefined || next === undefined) {
      sent.push({ seq, error, body: undefined, isRecord });
    } else {
      const exact = isRecord && stream === 'stream' ? eventShape(next) : shape;
      parts.push(part(exact, next));
      sent.push({ seq, error, body: decodeValue(exact, next), isRecord });
    }
  }
  return { parts, sent };
}

function part(shape: ValueShape<never> | ValueShape<unknown>, bytes: Uint8Array): Part {
  const value = decodeValue(shape as ValueShape<unknown>, bytes);
  return {
    value: plain(value),
    written: toHex(encodeValues(valueOf(shape as ValueShape<unknown>, value))),
  };
}

function bodyShape(command: string, error: string): ValueShape<unknown> | undefined {
  const bare = ['Handshake required', 'Authentication required', 'Unsupported command'];
  if (!isCommandName(command) || bare.includes(error)) return undefined;
  return commands[command].response;
}

function recordShape(command: string | undefined, error: string): ValueShape<unknown> | undefined {
  if (error !== '') return undefined;
  if (command === 'monitor') return logRecord;
  return command === 'query' ? queryRecord : streamRecord;
}

function eventShape(bytes: Uint8Array): ValueShape<unknown> {
  const { Event } = decodeValue(streamRecord, bytes);
  if (Event === 'user') return userEventRecord;
  return Event === 'query' ? queryEventRecord : memberEventRecord;
}

/** A value as the vectors record it; what a header leaves out is left out. */
export function plain(value: unknown): unknown {
  if (value instanceof Uint8Array) return { $hex: toHex(value) };
  if (typeof value === 'bigint') return { $int: String(value) };
  if (value instanceof Map) return plain(Object.fromEntries(value));
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, item]) =>
      item === undefined ? [] : [[key, plain(item)]],
    ),
  );
}
