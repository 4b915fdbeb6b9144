/** Outgoing queries: sends them, and collects their answers. */

import { observed } from '../system/operations.ts';
import type { OperationInfo } from '../system/operations.ts';
import type { CommandListener } from '../workers/runtime.ts';
import type { Commander } from './pending-commands.ts';
import type { QueryDefinition } from './definitions.ts';
import type { Inbox } from './inbox.ts';
import { optionError } from './option-values.ts';
import { encodeFor, payloadBytes } from './payload-codec.ts';
import type { PayloadInput } from './payload-codec.ts';
import { parseQueryOptions } from './query-options.ts';
import type { QueryOptions } from './query-options.ts';
import { AskedQuery } from './running-query.ts';
import type { RunningQuery } from './running-query.ts';

/** The method of a node for sending queries. See docs/MESSAGING.md for the guarantees. */
export interface QueryApi {
  /**
   * Sends a query to all members, including this node. The options `nodes` and `tags` select fewer members. The result
   * is an async iterable with at most one answer per member.
   *
   * The query ends when every selected live member has answered, or after `timeoutMs`. It also ends when you leave the
   * loop, call `end()` or abort `signal`.
   *
   * ```ts
   * for await (const { from, value } of node.query(load, null, { tags: { role: '^web$' } })) console.log(from, value);
   * ```
   */
  query<RequestIn, ResponseOut>(
    query: QueryDefinition<RequestIn, unknown, never, ResponseOut>,
    request: RequestIn,
    options?: QueryOptions,
  ): RunningQuery<ResponseOut>;
  query(query: string, request?: PayloadInput, options?: QueryOptions): RunningQuery;
}

type AnyQuery<T> = QueryDefinition<never, unknown, never, T>;

export class QuerySender {
  readonly #commander: Commander;
  readonly #inbox: Inbox;

  constructor(commander: Commander, inbox: Inbox) {
    this.#commander = commander;
    this.#inbox = inbox;
  }

  /**
   * `T` is the definition's response type, or `Uint8Array` for a plain name. The overloads of `QueryApi` ensure this.
   */
  query<T>(
    query: AnyQuery<T> | string,
    request: unknown,
    options: QueryOptions = {},
  ): RunningQuery<T> {
    const asked = new AskedQuery<T>({
      decode: (payload) =>
        typeof query === 'string' ? (payload as T) : query.response.decode(payload),
      undecodable: ({ from, payload }, error) => {
        const name = nameOf(query);
        this.#inbox.undecodable({ kind: 'query-response', name, payload, from }, error);
      },
      endQuery: (id) => void this.#end(id), // Never rejects.
    });
    void this.#ask(asked, query, request, options); // Handles all errors itself.
    return asked;
  }

  async #ask<T>(
    asked: AskedQuery<T>,
    query: AnyQuery<T> | string,
    request: unknown,
    options: QueryOptions,
  ): Promise<void> {
    const { signal } = options;
    const onAbort = (): void => asked.abort(signal?.reason);
    let forget = (): void => undefined;
    try {
      const name = nameOf(query);
      const payload =
        typeof query === 'string'
          ? payloadBytes(request)
          : encodeFor<unknown>(`query ${name}`, query.request, request);
      const parameters = await parseQueryOptions(options);
      await this.#commander.admit('ask', signal);
      signal?.addEventListener('abort', onAbort, { once: true });
      forget = () => signal?.removeEventListener('abort', onAbort);
      const command = { kind: 'query', name, payload, ...parameters } as const;
      const listener: CommandListener = {
        asked: (id) => {
          asked.numbered(id);
          // The caller has already ended the query. The engine must get the query's command before the command to end
          // it.
          if (asked.hasEnded) queueMicrotask(() => void this.#end(id));
        },
        accepted: () => asked.accepted(),
        progress: ({ from, payload: answer }) => this.#heard(asked, name, from, answer),
      };
      const info = (): OperationInfo => ({
        name: `folkmoot query ${name}`,
        kind: 'client',
        attributes: { 'folkmoot.query': name },
      });
      const { summary } = await observed(info, () => this.#commander.run(command, listener));
      asked.finish(summary);
    } catch (error) {
      asked.fail(error);
    } finally {
      forget();
    }
  }

  #heard(
    asked: Pick<AskedQuery<unknown>, 'heard'>,
    name: string,
    from: string,
    payload: Uint8Array | undefined,
  ): void {
    if (payload !== undefined) {
      const answer = { kind: 'query-response', name, payload, from } as const;
      if (!this.#inbox.isValid(answer)) return;
    }
    asked.heard(from, payload);
  }

  async #end(id: number): Promise<void> {
    try {
      await this.#commander.run({ kind: 'end-query', command: id });
    } catch {
      // The query then ends by its timeout, or with the node.
    }
  }
}

function nameOf(query: unknown): string {
  if (typeof query === 'string') return query;
  const isDefinition = typeof query === 'object' && query !== null && 'kind' in query;
  if (isDefinition && query.kind === 'query' && 'name' in query && typeof query.name === 'string') {
    return query.name;
  }
  throw optionError('query', query, 'Give a name, or what defineQuery made.');
}
