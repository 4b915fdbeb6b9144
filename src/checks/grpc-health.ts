/**
 * Encodes and decodes the messages of `grpc.health.v1.Health`. These tiny messages do not justify loading a
 * gRPC library of several megabytes into the worker thread.
 */

import { Buffer } from 'node:buffer';

/** The size of gRPC's frame header: one byte for the compression flag, and four bytes for the message length. */
const frameBytes = 5;

const wireTypes = { varint: 0, fixed64: 1, delimited: 2, fixed32: 5 } as const;

/** The status names, indexed by their number in the protobuf message. */
const servingStatuses = ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN'] as const;

export type ServingStatus = (typeof servingStatuses)[number];

/** Encodes `HealthCheckRequest { string service = 1; }`. */
export function encodeHealthRequest(service: string): Buffer {
  const name = Buffer.from(service);
  // Protobuf omits a field that has its default value.
  const message = name.length === 0 ? name : delimited(1, name);
  const frame = Buffer.alloc(frameBytes);
  frame.writeUInt32BE(message.length, 1);
  return Buffer.concat([frame, message]);
}

/** Decodes `HealthCheckResponse { ServingStatus status = 1; }`; returns `undefined` if the bytes are invalid. */
export function readHealthResponse(body: Uint8Array): ServingStatus | undefined {
  const bytes = Buffer.from(body.buffer, body.byteOffset, body.byteLength);
  if (bytes.length < frameBytes || bytes[0] !== 0) return undefined;
  if (bytes.readUInt32BE(1) !== bytes.length - frameBytes) return undefined;
  const status = readStatus(new Cursor(bytes.subarray(frameBytes)));
  return status === undefined ? undefined : (servingStatuses[status] ?? 'UNKNOWN');
}

/** Encodes a `HealthCheckResponse` without a frame header, which grpc-js adds. */
export function encodeHealthResponse(status: ServingStatus): Buffer {
  return Buffer.from([0x08, servingStatuses.indexOf(status)]);
}

/** Encodes `HealthListResponse { map<string, HealthCheckResponse> statuses = 1; }` without a frame header. */
export function encodeHealthList(statuses: ReadonlyMap<string, ServingStatus>): Buffer {
  // On the wire, a map is a list of messages with the key in field 1 and the value in field 2.
  const entries = Array.from(statuses, ([name, status]) =>
    Buffer.concat([delimited(1, Buffer.from(name)), delimited(2, encodeHealthResponse(status))]),
  );
  return Buffer.concat(entries.map((entry) => delimited(1, entry)));
}

function delimited(field: number, bytes: Buffer): Buffer {
  const tag = field * 8 + wireTypes.delimited;
  return Buffer.concat([Buffer.from([tag, ...varint(bytes.length)]), bytes]);
}

/**
 * Decodes a `HealthCheckRequest` that has no frame header.
 *
 * @throws Error if the bytes are invalid. grpc-js then fails the call.
 */
export function decodeHealthRequest(message: Uint8Array): { service: string } {
  const cursor = new Cursor(message);
  let service: Uint8Array | undefined = new Uint8Array();
  while (service !== undefined && !cursor.isAtEnd) {
    const tag = cursor.varint();
    if (tag === 0x0a) service = cursor.delimited();
    else if (tag === undefined || !cursor.passOver(tag % 8)) service = undefined;
  }
  if (service === undefined) throw new Error('The message is not a HealthCheckRequest.');
  return { service: Buffer.from(service).toString() };
}

/** Returns the protobuf field 1 (`status`), and skips all others. If the field occurs again, the last value wins. */
function readStatus(cursor: Cursor): number | undefined {
  let status = 0;
  while (!cursor.isAtEnd) {
    const tag = cursor.varint();
    if (tag === undefined) return undefined;
    const wireType = tag % 8;
    if (tag >> 3 === 1 && wireType === wireTypes.varint) {
      const value = cursor.varint();
      if (value === undefined) return undefined;
      status = value;
    } else if (!cursor.passOver(wireType)) return undefined;
  }
  return status;
}

class Cursor {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#bytes.length;
  }

  /** Reads an integer; returns `undefined` if it is truncated or too large. */
  varint(): number | undefined {
    let value = 0;
    for (let factor = 1; factor <= 2 ** 28; factor *= 128) {
      const byte = this.#bytes[this.#at];
      if (byte === undefined) return undefined;
      this.#at += 1;
      value += (byte % 128) * factor;
      if (byte < 128) return value <= 0x7fff_ffff ? value : undefined;
    }
    return undefined;
  }

  /** Reads a length and that many bytes; returns `undefined` if they are truncated. */
  delimited(): Uint8Array | undefined {
    const length = this.varint();
    if (length === undefined || !this.#skip(length)) return undefined;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  /** Skips a field of this wire type. Returns `false` if the type is unknown or the field is truncated. */
  passOver(wireType: number): boolean {
    switch (wireType) {
      case wireTypes.varint:
        return this.varint() !== undefined;
      case wireTypes.fixed64:
        return this.#skip(8);
      case wireTypes.fixed32:
        return this.#skip(4);
      case wireTypes.delimited:
        return this.delimited() !== undefined;
      default:
        return false;
    }
  }

  #skip(bytes: number): boolean {
    this.#at += bytes;
    return this.#at <= this.#bytes.length;
  }
}

function varint(value: number): number[] {
  const bytes: number[] = [];
  let rest = value;
  for (; rest >= 128; rest = Math.floor(rest / 128)) bytes.push((rest % 128) + 128);
  return [...bytes, rest];
}
