/** Sends queries to the cluster, and collects their answers. */

import { observed } from '../../system/requests/operations.ts';
import type { OperationInfo } from '../../system/requests/operations.ts';
import type { CommandListener } from '../../workers/runtime.ts';
import type { QueryDefinition } from './definitions.ts';
import { nameOf } from './definitions.ts';
import type { NodeParts } from '../node-parts.ts';
import { encodeFor, payloadBytes } from './payload-codec.ts';
import type { PayloadInput } from './payload-codec.ts';
import { parseQueryOptions } from './query-options.ts';
import type { QueryOptions } from './query-options.ts';
import { AskedQuery } from './running-query.ts';
import type { RunningQuery } from './running-query.ts';

/** The API of `node.query`. See docs/reference/MESSAGING.md for the guarantees. */
export interface QueryApi {
  /**
   * Sends a query to all members, including this node. The options `nodes` and `tags` select fewer members. The result
   * is an async iterable with at most one answer per member.
   *
   * The query ends when every selected live member has answered, or after `timeoutMs`. It also ends when you leave the
   * loop, call `end()` or abort `signal`.
   *
   * @example
   * ```ts
   * const answers = node.query(defineQuery('load'), null, { tags: { role: '^web$' } });
   * for await (const { from, value } of answers) console.log(from, value);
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

export function queriesOf(parts: NodeParts): QueryApi {
  const { commands, inbox } = parts;
  // `T` is the response type of the query's definition. For a query without a definition, `T` is `Uint8Array`.
  const query = <T>(
    target: AnyQuery<T> | string,
    request?: unknown,
    options: QueryOptions = {},
  ): RunningQuery<T> => {
    const asked = new AskedQuery<T>({
      decode: (payload) =>
        typeof target === 'string' ? (payload as T) : target.response.decode(payload),
      undecodable: ({ from, payload }, error) => {
        const name = nameOf('query', target);
        inbox.undecodable({ kind: 'query-response', name, payload, from }, error);
      },
      // A failure of this command is harmless, because the query also ends at its timeout or at shutdown.
      endQuery: (id) =>
        void commands.run({ kind: 'end-query', command: id }).catch(() => undefined),
    });
    send(parts, asked, { target, request, options }).catch((error: unknown) => asked.fail(error));
    return asked;
  };
  return { query };
}

interface QueryCall<T> {
  readonly target: AnyQuery<T> | string;
  readonly request: unknown;
  readonly options: QueryOptions;
}

/** Sends a query, and passes each answer to `asked` until the query ends. */
async function send<T>(
  { commands, inbox }: NodeParts,
  asked: AskedQuery<T>,
  { target, request, options }: QueryCall<T>,
): Promise<void> {
  const name = nameOf('query', target);
  const payload =
    typeof target === 'string'
      ? payloadBytes(request)
      : encodeFor<unknown>(`query ${name}`, target.request, request);
  const command = { kind: 'query', name, payload, ...(await parseQueryOptions(options)) } as const;
  const { signal } = options;
  await commands.admit('send a query', signal);
  const listener: CommandListener = {
    asked: (id) => asked.setId(id),
    accepted: () => asked.accepted(),
    progress: ({ from, payload: answer }) => {
      const isDelivered =
        answer === undefined ||
        inbox.isValid({ kind: 'query-response', name, payload: answer, from });
      if (isDelivered) asked.received(from, answer);
    },
  };
  const info = (): OperationInfo => ({
    name: `folkmoot query ${name}`,
    kind: 'client',
    attributes: { 'folkmoot.query': name },
  });
  const onAbort = (): void => asked.abort(signal?.reason);
  signal?.addEventListener('abort', onAbort, { once: true });
  try {
    const { summary } = await observed(info, () => commands.run(command, listener));
    asked.finish(summary);
  } finally {
    signal?.removeEventListener('abort', onAbort);
  }
}
