/** A query that this node has sent. It provides the answers as an async iterable, and a summary at the end. */

import type { QueryOutcome } from '../../core/messaging/query-summary.ts';
import { Deferred } from '../../utils/deferred.ts';
import { serializableRecord } from '../../streams/json.ts';
import { BoundedQueue } from './bounded-queue.ts';

/** Maximum number of unread answers per query. Further answers are dropped. The same limit applies to unread acks. */
export const answersWaitingMax = 16_384;

/** One member's answer. */
export interface QueryAnswer<T = Uint8Array> {
  /** The member's name. */
  readonly from: string;
  /** The answer, decoded by the query's definition. For a query without a definition, it is the raw bytes. */
  readonly value: T;
  /** The bytes of the answer. */
  readonly payload: Uint8Array;
}

/** The summary of a query that has ended. */
export interface QuerySummary extends QueryOutcome {
  /** The members whose answers could not be decoded by the query's codec or schema. See also `invalid$`. */
  readonly invalid: readonly string[];
  /** The number of answers and acks that were dropped because too many were still unread. */
  readonly overflowed: number;
}

/**
 * A running query, as `node.query` returns it. The query runs even if you do not read its answers. If the query fails,
 * the iterator, `asked` and `summary` all reject. These rejections never cause an `unhandledRejection` event.
 *
 * @throws FolkmootError `ERR_OPTION` for an invalid option or payload. `ERR_QUERY_SIZE` if the query is too large.
 * `ERR_OVERLOAD` if too many queries are running. `ERR_STATE` if the node has left or shut down.
 */
export interface RunningQuery<T = Uint8Array> extends AsyncIterable<QueryAnswer<T>> {
  /**
   * Yields the name of each member that acknowledges the query. This needs the option `requestAck`. Breaking out of a
   * loop over `acks` does not end the query.
   */
  readonly acks: AsyncIterable<string>;
  /** Resolves when the node has accepted the query for sending. Rejects if the node refuses it. */
  readonly asked: Promise<void>;
  /** Resolves when the query has ended: all selected members have answered, the timeout has passed, or you ended it. */
  readonly summary: Promise<QuerySummary>;
  /** Ends the query, so that it accepts no more answers. A `break` in the `for await` loop also ends the query. */
  end(): void;
}

export interface AskedQueryOptions<T> {
  /** Decodes an answer; throws if it is invalid. */
  decode(payload: Uint8Array): T;
  undecodable(
    answer: { readonly from: string; readonly payload: Uint8Array },
    error: unknown,
  ): void;
  /** Tells the engine to end the query that has this id. */
  endQuery(id: number): void;
}

export class AskedQuery<T> implements RunningQuery<T> {
  readonly #options: AskedQueryOptions<T>;
  readonly #answers = new BoundedQueue<QueryAnswer<T>>(answersWaitingMax, () => this.end());
  readonly #acks = new BoundedQueue<string>(answersWaitingMax, () => undefined);
  readonly #invalid: string[] = [];
  #overflowed = 0;
  #id: number | undefined;
  #hasEnded = false;
  readonly #asked = new Deferred();
  readonly #summary = new Deferred<QuerySummary>();
  readonly asked = this.#asked.promise;
  readonly summary = this.#summary.promise;

  constructor(options: AskedQueryOptions<T>) {
    this.#options = options;
  }

  get acks(): AsyncIterable<string> {
    return this.#acks;
  }

  [Symbol.asyncIterator](): AsyncIterator<QueryAnswer<T>> {
    return this.#answers;
  }

  end(): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#answers.end();
    this.#acks.end();
    if (this.#id !== undefined) this.#options.endQuery(this.#id);
  }

  /** Stores the id that the runtime has assigned to this query. */
  setId(id: number): void {
    this.#id = id;
    // If the query has already ended, tell the engine. The runtime sends the query only after this method returns, so
    // wait for a microtask. Otherwise `endQuery` would reach the engine before the query.
    if (this.#hasEnded) queueMicrotask(() => this.#options.endQuery(id));
  }

  /** Called when the engine has accepted the query. */
  accepted(): void {
    this.#asked.resolve();
  }

  /** Called for each answer and each ack. For an ack, `payload` is `undefined`. */
  received(from: string, payload: Uint8Array | undefined): void {
    if (this.#hasEnded) return;
    if (payload === undefined) this.#count(this.#acks.push(from));
    else this.#answered(from, payload);
  }

  finish(summary: QueryOutcome): void {
    this.#hasEnded = true;
    this.#answers.end();
    this.#acks.end();
    this.#asked.resolve();
    this.#summary.resolve({ ...summary, invalid: this.#invalid, overflowed: this.#overflowed });
  }

  fail(error: unknown): void {
    this.#hasEnded = true;
    this.#answers.fail(error);
    this.#acks.fail(error);
    this.#asked.reject(error);
    this.#summary.reject(error);
  }

  /** Ends the query because the caller's signal was aborted. */
  abort(reason: unknown): void {
    this.#answers.abort(reason);
    this.#acks.abort(reason);
    this.#asked.reject(reason);
    this.#summary.reject(reason);
    this.end();
  }

  #answered(from: string, payload: Uint8Array): void {
    let value: T;
    try {
      value = this.#options.decode(payload);
    } catch (error) {
      this.#invalid.push(from);
      this.#options.undecodable({ from, payload }, error);
      return;
    }
    this.#count(this.#answers.push(serializableRecord({ from, value, payload })));
  }

  #count(wasBuffered: boolean): void {
    if (!wasBuffered) this.#overflowed += 1;
  }
}
