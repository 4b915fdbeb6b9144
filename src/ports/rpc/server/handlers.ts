/** The handlers that implement the commands of Serf's RPC protocol. */

import { isBytes } from '../../../utils/realms.ts';
import { coordinateResponse, keyResponse } from '../answers.ts';
import { parseEventFilters } from '../event-filter.ts';
import { rpcLimits } from '../limits.ts';
import { parseLogLevel } from '../log-level.ts';
import { rpcErrors } from '../protocol.ts';
import type { CommandName, RequestOf, ResponseOf } from '../protocol.ts';
import { errorText } from './error-text.ts';
import type { AfterRequest, Exchange, Handled } from './exchange.ts';
import { isFilterTooLarge, memberFilter } from './member-filter.ts';
import { tooManyStreams } from './streams.ts';

type Handlers = {
  readonly [C in Exclude<CommandName, 'handshake' | 'auth'>]: (
    exchange: Exchange<ResponseOf<C>>,
    body: RequestOf<C>,
  ) => Handled;
};

const noBytes = new Uint8Array(0);

const filterTooLarge = 'The filter is too large: use fewer or simpler expressions';

export const handlers: Handlers = {
  event: (exchange, { Name, Payload, Coalesce }) =>
    run(exchange, async () => {
      try {
        await exchange.backend.emit(Name, Payload ?? noBytes, Coalesce);
      } finally {
        await exchange.previous;
      }
    }),

  'force-leave': (exchange, { Node, Prune }) =>
    run(exchange, () => exchange.backend.forceLeave(Node, Prune)),

  async join(exchange, { Existing, Replay }) {
    const addresses = Existing ?? [];
    try {
      const Num = addresses.length === 0 ? 0 : await exchange.backend.join(addresses, Replay);
      return exchange.answer('', { Num });
    } catch (error) {
      return exchange.answer(errorText(error), { Num: 0 });
    }
  },

  members({ answer, cache }) {
    return answer('', cache.body());
  },

  'members-filtered'({ answer, cache }, body) {
    const isMeant = memberFilter(body);
    // An invalid regular expression closes the connection, as with Go agents.
    if (isMeant === undefined) return 'close';
    return cache.bodyOf(isMeant).then((members) => answer('', members));
  },

  stream({ seq, answer, streams }, { Type }) {
    if (Type.length > rpcLimits.filterLengthMax) return answer(filterTooLarge);
    const filters = parseEventFilters(Type);
    if (filters === undefined) return answer(rpcErrors.invalidFilter);
    if (streams.has(seq)) return answer(rpcErrors.streamExists);
    if (streams.isFull) return answer(tooManyStreams);
    answer('');
    streams.startEvents(seq, filters);
    return 'go-on';
  },

  monitor({ seq, answer, backend, streams }, { LogLevel }) {
    const level = parseLogLevel(LogLevel);
    if (level === undefined) return answer(`Unknown log level: ${LogLevel.toUpperCase()}`);
    if (streams.hasMonitor) return answer(rpcErrors.monitorExists);
    answer('');
    streams.startMonitor(seq, backend.monitor(level));
    return 'go-on';
  },

  stop({ answer, streams }, { Stop }) {
    streams.stop(Stop);
    return answer('');
  },

  async leave(exchange) {
    const verdict = await run(exchange, () => exchange.backend.leave());
    // Shut down even if leaving failed, as Go agents do, because the client wants the agent to stop.
    exchange.backend.shutdown();
    return verdict;
  },

  tags: (exchange, { Tags, DeleteTags }) =>
    run(exchange, () => exchange.backend.updateTags(Tags ?? new Map(), DeleteTags ?? [])),

  async query(exchange, body) {
    const { answer, backend, streams } = exchange;
    if (streams.isFull) return answer(tooManyStreams);
    if (isFilterTooLarge(body.FilterTags)) return answer(filterTooLarge);
    const running = streams.startQuery(exchange.seq);
    try {
      const answer$ = await backend.query({
        name: body.Name,
        payload: body.Payload ?? noBytes,
        nodes: body.FilterNodes ?? [],
        tags: body.FilterTags ?? new Map(),
        requestAck: body.RequestAck,
        relayFactor: body.RelayFactor,
        timeoutMs: timeoutMsOf(body.Timeout),
        signal: running.signal,
      });
      answer('');
      answer$.subscribe({
        next: ({ kind: Type, from: From, payload: Payload }) =>
          running.send({ Type, From, Payload }),
        // An error means that the query was aborted or that the node has ended. The client still gets `done`.
        error: running.end,
        complete: running.end,
      });
    } catch (error) {
      running.cancel();
      return answer(errorText(error));
    }
    return 'go-on';
  },

  async respond(exchange, { ID, Payload }) {
    const query = exchange.streams.pendingQuery(ID);
    if (query === undefined) return exchange.answer(rpcErrors.invalidQueryId);
    return run(exchange, () => query.respond(Payload ?? noBytes));
  },

  'install-key': (exchange, { Key }) => runKeys(exchange, 'install', Key),
  'use-key': (exchange, { Key }) => runKeys(exchange, 'use', Key),
  'remove-key': (exchange, { Key }) => runKeys(exchange, 'remove', Key),
  'list-keys': (exchange) => runKeys(exchange, 'list', ''),

  stats({ answer, statsCache }) {
    const body = statsCache.body(performance.now());
    if (isBytes(body)) return answer('', body);
    return body.then(
      (bytes) => answer('', bytes),
      (error: unknown) => answer(errorText(error), new Map()),
    );
  },

  async 'get-coordinate'({ answer, backend }, { Node }) {
    try {
      return answer('', coordinateResponse(await backend.coordinate(Node)));
    } catch (error) {
      return answer(errorText(error), coordinateResponse(undefined));
    }
  },
};

/** Runs an action, and responds with success or with the error message. The response has no body. */
async function run(
  exchange: Pick<Exchange, 'answer'>,
  action: () => Promise<unknown>,
): Promise<AfterRequest> {
  try {
    await action();
    return exchange.answer('');
  } catch (error) {
    return exchange.answer(errorText(error));
  }
}

type KeyCommand = 'install-key' | 'use-key' | 'remove-key' | 'list-keys';

async function runKeys(
  { answer, backend }: Exchange<ResponseOf<KeyCommand>>,
  operation: 'install' | 'use' | 'remove' | 'list',
  key: string,
): Promise<AfterRequest> {
  try {
    const report = await backend.keys(operation, key);
    return answer(report.error, keyResponse(report));
  } catch (error) {
    return answer(errorText(error), keyResponse(undefined));
  }
}

/**
 * Converts a timeout from nanoseconds to milliseconds. The result is at least 1.
 * If `ns <= 0`, the result is `undefined`, which selects the default timeout.
 */
function timeoutMsOf(ns: number | bigint): number | undefined {
  return ns > 0 ? Math.max(1, Math.round(Number(ns) / 1e6)) : undefined;
}
