/** Encodes and decodes payloads: as JSON by default, as JSON checked by a schema, or by the user's own codec. */

import { isBytes } from '../../utils/realms.ts';
import { errorMessage } from '../../utils/error-message.ts';
import { FolkmootError } from '../../model/error.ts';

/** Your own encoding for the payloads of an event or a query. */
export interface PayloadCodec<In, Out = In> {
  /** Encodes a value. If the result is a string, it is sent as UTF-8. Default: JSON. */
  encode?(value: In): Uint8Array | string;
  /** Decodes a received payload. If this function throws, the message is reported on `invalid$`. */
  decode(payload: Uint8Array): Out;
}

/**
 * A validator that follows Standard Schema (https://standardschema.dev), such as a schema of Zod, Valibot or ArkType.
 * The sender transmits the schema's input as JSON, and the receiver gets the schema's output. The validator must be
 * synchronous, so that events stay in order.
 */
export interface StandardSchema<In = unknown, Out = In> {
  readonly '~standard': {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => SchemaResult<Out> | Promise<SchemaResult<Out>>;
    readonly types?: { readonly input: In; readonly output: Out } | undefined;
  };
}

type SchemaResult<Out> =
  | { readonly value: Out; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] };

/** One reason why a schema refuses a value. */
export interface SchemaIssue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** Describes how the payloads of an event or query are encoded: by a codec, or as JSON that a schema validates. */
export type Payloads<In, Out = In> = PayloadCodec<In, Out> | StandardSchema<In, Out>;

/** A codec with all defaults filled in. */
export interface ResolvedCodec<In, Out = In> {
  encode(this: void, value: In): Uint8Array;
  decode(this: void, payload: Uint8Array): Out;
}

const toUtf8 = new TextEncoder();

/** A raw payload, for use without `defineEvent` or `defineQuery`: bytes, a UTF-8 string, or `undefined` (empty). */
export type PayloadInput = Uint8Array | string | undefined;

/**
 * Converts a {@link PayloadInput} to bytes. Throws `ERR_OPTION` for any other value. Bytes are copied, because the
 * caller may reuse them, and because a view would take its whole buffer along to the worker thread.
 */
export function payloadBytes(payload: unknown): Uint8Array {
  if (!isBytes(payload)) return asBytes(payload);
  // The copy of a `Buffer` stays a `Buffer`. Its own `slice` method would not copy.
  return Uint8Array.prototype.slice.call(payload);
}

function asBytes(payload: unknown): Uint8Array {
  if (payload === undefined) return new Uint8Array(0);
  if (typeof payload === 'string') return toUtf8.encode(payload);
  if (isBytes(payload)) return payload;
  throw unwritable(
    'A payload must be a Uint8Array or a string. To send other values, use defineEvent or defineQuery.',
    payload,
  );
}

/** The default codec: JSON in UTF-8. `undefined` is encoded as an empty payload. */
export const jsonCodec: ResolvedCodec<unknown> = { encode: encodeJson, decode: decodeJson };

/** Converts a user's codec or schema into a codec that has both `encode` and `decode`. */
export function resolveCodec<In, Out>(payloads: Payloads<In, Out>): ResolvedCodec<In, Out> {
  if ('~standard' in payloads) {
    const { validate } = payloads['~standard'];
    return { encode: encodeJson, decode: (payload) => checked(validate(decodeJson(payload))) };
  }
  return {
    encode: (value) => {
      const encoded = payloads.encode === undefined ? encodeJson(value) : payloads.encode(value);
      return asBytes(encoded);
    },
    decode: (payload) => payloads.decode(payload),
  };
}

/**
 * Encodes an outgoing payload, and tests that the payload can be decoded again. Without this test, an invalid payload
 * would cause an error on every receiver, and no error on the sender.
 *
 * @throws FolkmootError `ERR_OPTION`, with the codec's error as its cause.
 */
export function encodeFor<In>(
  what: string,
  codec: ResolvedCodec<In, unknown>,
  value: In,
): Uint8Array {
  try {
    const payload = codec.encode(value);
    codec.decode(payload);
    return payloadBytes(payload);
  } catch (cause) {
    const reason = errorMessage(cause);
    throw unwritable(`The payload of ${what} does not fit its definition: ${reason}`, value, cause);
  }
}

function encodeJson(value: unknown): Uint8Array {
  const text: string | undefined = JSON.stringify(value);
  return toUtf8.encode(text ?? '');
}

function decodeJson(payload: Uint8Array): unknown {
  if (payload.length === 0) return undefined;
  return JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(payload));
}

/** Validates a value, and returns the schema's output. Throws if the value is invalid or the schema is async. */
export function checkedBySchema<Out>(schema: StandardSchema<unknown, Out>, value: unknown): Out {
  return checked(schema['~standard'].validate(value));
}

function checked<Out>(result: SchemaResult<Out> | Promise<SchemaResult<Out>>): Out {
  // Refuse a promise. A promise has no `issues` property, so the code below would mistake it for a valid result.
  if ('then' in result) {
    result.then(undefined, () => undefined); // Prevents an unhandled rejection.
    throw new TypeError('the schema returned a promise, but payloads need a synchronous schema');
  }
  if (result.issues === undefined) return result.value;
  throw new TypeError(result.issues.map(described).join('; '));
}

function described({ message, path = [] }: SchemaIssue): string {
  const keys = path.map((part) => String(typeof part === 'object' ? part.key : part));
  return keys.length === 0 ? message : `${keys.join('.')}: ${message}`;
}

function unwritable(message: string, value: unknown, cause?: unknown): FolkmootError {
  return new FolkmootError('ERR_OPTION', message, { option: 'payload', value }, { cause });
}
