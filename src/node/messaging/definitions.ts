/** Definitions of user events and queries: their names, and the types of their payloads. */

import { isObject } from '../../utils/is-object.ts';
import { jsonCodec, resolveCodec } from './payload-codec.ts';
import type { Payloads, ResolvedCodec } from './payload-codec.ts';
import { optionError } from '../options/option-values.ts';

/** The result of `defineEvent`: the name and payload type of a user event. You can use a definition with any node. */
export interface EventDefinition<In, Out = In> extends ResolvedCodec<In, Out> {
  readonly kind: 'event';
  readonly name: string;
}

/** The result of `defineQuery`: the name and payload types of a query. You can use a definition with any node. */
export interface QueryDefinition<
  RequestIn,
  RequestOut = RequestIn,
  ResponseIn = unknown,
  ResponseOut = ResponseIn,
> {
  readonly kind: 'query';
  readonly name: string;
  readonly request: ResolvedCodec<RequestIn, RequestOut>;
  readonly response: ResolvedCodec<ResponseIn, ResponseOut>;
}

/** The payload types of a query. An omitted payload type allows any JSON value. */
export interface QueryPayloads<RequestIn, RequestOut, ResponseIn, ResponseOut> {
  readonly request?: Payloads<RequestIn, RequestOut>;
  readonly response?: Payloads<ResponseIn, ResponseOut>;
}

/**
 * Defines a user event. `payloads` is a codec, or a Standard Schema such as `z.object({ version: z.string() })`. By
 * default, the payload is any JSON value.
 *
 * @throws FolkmootError `ERR_OPTION` if the name is not a string.
 * @example
 * ```ts
 * const deploy = defineEvent('deploy');
 * node.on(deploy).subscribe(({ payload }) => console.log(payload));
 * await node.emit(deploy, { version: '1.2' });
 * ```
 */
export function defineEvent(name: string): EventDefinition<unknown>;
/**
 * Defines a user event whose JSON payload has the type `Payload`. That type is only for the compiler, and another member
 * can send any JSON. Only a schema checks the payload at run time: `defineEvent(name, schema)`.
 */
export function defineEvent<Payload>(name: string): EventDefinition<Payload>;
/** Defines a user event with a codec, or with a Standard Schema that checks each payload. */
export function defineEvent<In, Out = In>(
  name: string,
  payloads: Payloads<In, Out>,
): EventDefinition<In, Out>;
export function defineEvent(name: string, payloads?: Payloads<unknown>): EventDefinition<unknown> {
  assertName(name);
  return Object.freeze({ kind: 'event', name, ...codecOf(payloads) });
}

/**
 * Defines a query, with the payload types of its request and its response. Only a schema checks a payload at run
 * time. Type arguments alone, as in `defineQuery<Request, Request, Response>(name)`, are only for the compiler.
 *
 * @throws FolkmootError `ERR_OPTION` if the name is not a string, or begins with the reserved prefix `_serf_`.
 * @example
 * ```ts
 * const uptime = defineQuery('uptime');
 * node.answer(uptime, () => process.uptime());
 * for await (const { from, value } of node.query(uptime, null)) console.log(from, value);
 * ```
 */
export function defineQuery<
  RequestIn = unknown,
  RequestOut = RequestIn,
  ResponseIn = unknown,
  ResponseOut = ResponseIn,
>(
  name: string,
  payloads: QueryPayloads<RequestIn, RequestOut, ResponseIn, ResponseOut> = {},
): QueryDefinition<RequestIn, RequestOut, ResponseIn, ResponseOut> {
  assertName(name);
  if (name.startsWith('_serf_')) {
    throw optionError(
      'name',
      name,
      "Names that begin with '_serf_' are reserved for the protocol.",
    );
  }
  const { request, response } = payloads;
  if (isPayloads(payloads) || typeof payloads === 'function') {
    throw optionError(
      'payloads',
      '(a bare schema)',
      'Write defineQuery(name, { request, response }).',
    );
  }
  return Object.freeze({
    kind: 'query',
    name,
    request: codecOf(request),
    response: codecOf(response),
  });
}

/** Returns the name of an event or query, given a name or a definition. Throws `ERR_OPTION` for other values. */
export function nameOf(kind: 'event' | 'query', target: unknown): string {
  const name = isObject(target) && target['kind'] === kind ? target['name'] : target;
  if (typeof name === 'string') return name;
  const define = kind === 'event' ? 'defineEvent' : 'defineQuery';
  throw optionError(kind, target, `Give a name, or the result of ${define}.`);
}

/** Returns the codec for `payloads`. Without `payloads`, the codec is JSON, and the types are `unknown`. */
function codecOf<In, Out>(payloads: Payloads<In, Out> | undefined): ResolvedCodec<In, Out> {
  if (payloads === undefined) return jsonCodec as ResolvedCodec<In, Out>;
  const remedy = 'Give a Standard Schema, or { encode, decode }.';
  if (!isPayloads(payloads)) throw optionError('payloads', payloads, remedy);
  return resolveCodec(payloads);
}

function isPayloads(value: unknown): boolean {
  return '~standard' in Object(value) || 'decode' in Object(value);
}

function assertName(name: unknown): void {
  if (typeof name !== 'string') throw optionError('name', name, 'Give a string.');
}
