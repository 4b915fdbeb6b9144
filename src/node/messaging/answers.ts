/** Emits incoming queries, and runs their handlers on the main thread. */

import { map } from 'rxjs';
import type { Observable } from 'rxjs';

import { observed } from '../../system/requests/operations.ts';
import type { OperationInfo } from '../../system/requests/operations.ts';
import { hasCome } from '../../system/time/process-now.ts';
import type { ReceivedQuery } from '../../core/output.ts';
import { errorCode } from '../../utils/error-message.ts';
import { FolkmootError } from '../../model/error.ts';
import type { Commander } from '../pending-commands.ts';
import type { QueryDefinition } from './definitions.ts';
import { nameOf } from './definitions.ts';
import type { Inbox } from './inbox.ts';
import type { NodeLogger } from '../logger.ts';
import type { NodeParts } from '../node-parts.ts';
import { optionError } from '../options/option-values.ts';
import { encodeFor, payloadBytes } from './payload-codec.ts';
import type { PayloadInput } from './payload-codec.ts';

/** Maximum number of query handlers that run at once. Further queries are counted, but not answered. */
export const answersRunningMax = 1_024;

/** A query that this node has received. */
export interface IncomingQuery<T = Uint8Array> extends Omit<ReceivedQuery, 'id' | 'payload'> {
  readonly payload: T;
  /**
   * Sends the answer. A query can be answered only once.
   *
   * @throws FolkmootError `ERR_QUERY_CLOSED` if the query has been answered, or its deadline has passed.
   * `ERR_RESPONSE_SIZE` if the encoded answer is larger than `limits.queryResponseBytesMax`; you can then try a shorter
   * answer.
   */
  respond(payload: PayloadInput): Promise<void>;
}

/** A registered query handler. */
export interface AnswerHandle extends Disposable {
  /** Removes the handler. Queries that the handler is already processing are still answered. */
  unsubscribe(): void;
}

/** The methods of a node for answering queries. See docs/reference/MESSAGING.md for the guarantees. */
export interface AnswerApi {
  /** Emits each query that is addressed to this node, including the node's own queries. Completes at shutdown. */
  readonly query$: Observable<IncomingQuery>;
  /**
   * Registers the handler for all queries with the given name. The handler's return value is awaited and sent as the
   * answer. If the value is `undefined`, no answer is sent. If the handler throws, the error is logged and counted, and
   * no answer is sent.
   *
   * The handler runs on the main thread, so a blocked main thread delays answers. Acks do not wait for the handler.
   *
   * @throws FolkmootError `ERR_OPTION` if this name already has a handler.
   * @example
   * ```ts
   * node.answer(defineQuery('uptime'), () => process.uptime());
   * ```
   */
  answer<RequestOut, ResponseIn>(
    query: QueryDefinition<never, RequestOut, ResponseIn, unknown>,
    handler: (
      request: RequestOut,
      query: IncomingQuery<RequestOut>,
    ) => ResponseIn | undefined | Promise<ResponseIn | undefined>,
  ): AnswerHandle;
  answer(
    query: string,
    handler: (request: Uint8Array, query: IncomingQuery) => PayloadInput | Promise<PayloadInput>,
  ): AnswerHandle;
}

type AnyQuery = QueryDefinition<never, unknown, never, unknown>;
type AnyHandler = (request: never, query: IncomingQuery<never>) => unknown;

interface Answerer {
  decode(request: Uint8Array): unknown;
  encode(response: unknown): Uint8Array;
  readonly handler: (request: unknown, query: IncomingQuery<unknown>) => unknown;
}

export class Answers {
  readonly #commander: Commander;
  readonly #inbox: Inbox;
  readonly #log: NodeLogger;
  readonly #answerers = new Map<string, Answerer>();
  #running = 0;
  readonly query$: Observable<IncomingQuery>;

  constructor({ commands, inbox, options }: NodeParts) {
    this.#commander = commands;
    this.#inbox = inbox;
    this.#log = options.logger;
    this.query$ = inbox.query$.pipe(map((query) => this.#incoming(query, query.payload)));
    inbox.query$.subscribe((query) => void this.#answer(query)); // `#answer` never rejects.
  }

  answer(query: AnyQuery | string, handler: AnyHandler): AnswerHandle {
    const name = nameOf('query', query);
    if (typeof handler !== 'function') throw optionError('handler', handler, 'Give a function.');
    if (this.#answerers.has(name)) {
      throw optionError('query', name, 'It has a handler already; unsubscribe that one first.');
    }
    // The cast is safe: the overloads in `AnswerApi` ensure that the handler's types match the query definition.
    const answerer = answererOf(query, handler as Answerer['handler']);
    this.#answerers.set(name, answerer);
    const unsubscribe = (): void => {
      if (this.#answerers.get(name) === answerer) this.#answerers.delete(name);
    };
    return { unsubscribe, [Symbol.dispose]: unsubscribe };
  }

  async #answer(query: ReceivedQuery): Promise<void> {
    const answerer = this.#answerers.get(query.name);
    if (answerer === undefined) return;
    if (hasCome(query.deadlineAt)) return this.#inbox.count('answersLate');
    if (this.#running >= answersRunningMax) return this.#inbox.count('answersDropped');
    this.#running += 1;
    try {
      await this.#run(query, answerer);
    } catch (error) {
      this.#failed(query, error);
    } finally {
      this.#running -= 1;
    }
  }

  async #run(query: ReceivedQuery, answerer: Answerer): Promise<void> {
    const { name, payload, from } = query;
    const { enginesLost } = this.#inbox;
    let value: unknown;
    try {
      value = answerer.decode(payload);
    } catch (error) {
      return this.#inbox.undecodable({ kind: 'query', name, payload, from }, error);
    }
    const info = (): OperationInfo => ({
      name: `folkmoot answer ${name}`,
      kind: 'server',
      attributes: { 'folkmoot.query': name, 'folkmoot.from': from },
    });
    const response = await observed(info, async () =>
      answerer.handler(value, this.#incoming(query, value)),
    );
    if (response !== undefined) await this.#respond(query, enginesLost, answerer.encode(response));
  }

  #failed({ name, from }: ReceivedQuery, error: unknown): void {
    if (errorCode(error) === 'ERR_QUERY_CLOSED') {
      this.#inbox.count('answersLate');
      this.#log.debug({ query: name, from }, 'a query was answered too late');
      return;
    }
    this.#inbox.count('answersFailed');
    this.#log.warn(
      { query: name, from, err: error },
      'a query was not answered: its handler failed',
    );
  }

  #incoming<T>(query: ReceivedQuery, payload: T): IncomingQuery<T> {
    const { id: _id, ...rest } = query;
    const { enginesLost } = this.#inbox;
    const respond = async (response: PayloadInput): Promise<void> =>
      this.#respond(query, enginesLost, payloadBytes(response));
    return { ...rest, payload, respond };
  }

  async #respond(
    { id, name }: ReceivedQuery,
    enginesLost: number,
    payload: Uint8Array,
  ): Promise<void> {
    // A restarted engine reuses query ids. So after a restart, this answer could go to the wrong query.
    if (enginesLost !== this.#inbox.enginesLost) {
      const message = `The query ${name} came before the thread of this node was restarted, and cannot be answered any more.`;
      throw new FolkmootError('ERR_QUERY_CLOSED', message, { id });
    }
    await this.#commander.run({ kind: 'respond', query: id, payload });
  }
}

function answererOf(query: AnyQuery | string, handler: Answerer['handler']): Answerer {
  if (typeof query === 'string') {
    return { decode: (payload) => payload, encode: payloadBytes, handler };
  }
  const { name, request, response } = query;
  const what = `the answer to query ${name}`;
  return {
    decode: (payload) => request.decode(payload),
    encode: (value) => encodeFor<unknown>(what, response, value),
    handler,
  };
}
