/** `folkmoot query`: sends a query to members, and shows their acknowledgements and responses. */

import { Option } from 'commander';
import type { Observable } from 'rxjs';

import type { RpcAnswer, RpcClient, RpcQueryOptions } from '../../ports/rpc/client/rpc-client.ts';
import { parseGoDuration } from '../../model/go-duration.ts';
import type { CommandContext } from './command-context.ts';
import { payloadOf, tooMany } from './event.ts';
import { badFlag, checkExpressions, formatOption, repeated, tagsOf } from './flags.ts';
import { QueryJson, QueryText } from './query-view.ts';
import type { QueryView } from './query-view.ts';
import { fail, misuse } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { reasonOf, withAgent } from './with-agent.ts';
import { relayFactorMax } from '../../model/message-bounds.ts';

interface QueryFlags {
  readonly format: string;
  readonly node?: readonly string[];
  readonly tag?: readonly string[];
  readonly timeout?: string;
  readonly ack: boolean;
  readonly relayFactor: string;
}

export const querySubcommand: SubcommandSpec<QueryFlags> = {
  name: 'query',
  summary: 'Ask members something, and show their answers.',
  usage: '[flags] <name> [payload]',
  failure: 'the query is refused or interrupted; no answers give 0',
  details: 'Text is shown as it comes, JSON when the query is over.',
  examples: [
    ['folkmoot query -tag role=web load', 'ask all web servers'],
    ['folkmoot query -node db-1 -node db-2 -timeout 2s uptime', 'ask two, for two seconds'],
    ['folkmoot query -format=json load | jq .Responses', 'the answers by name'],
  ],
  options: [
    formatOption(),
    repeated('--node <name>', 'ask only this member'),
    repeated('--tag <key=regexp>', 'ask only members whose tag matches'),
    new Option('--timeout <duration>', "such as 500ms or 15s; default: the agent's"),
    new Option('--no-ack', 'do not ask members to acknowledge it'),
    new Option(
      '--relay-factor <number>',
      'how many other members relay a copy of each answer',
    ).default('0', '0'),
  ],
  isRemote: true,
  run: async (context, { positionals, flags }) => {
    const [name, payload, ...more] = positionals;
    const options = queryOptions(flags);
    if (name === undefined) return misuse(context, 'query', 'A query name must be specified.');
    if (more.length > 0) return misuse(context, 'query', tooMany);
    if (flags.format !== 'text' && flags.format !== 'json') {
      return fail(context, `Invalid format: ${flags.format}: give text or json`);
    }
    const View = flags.format === 'json' ? QueryJson : QueryText;
    return withAgent(
      context,
      async (client) => {
        using view = new View(context, { name, hasAcks: flags.ack });
        return await ask(context, view, client, { name, payload, options });
      },
      { handlesInterrupt: true },
    );
  },
};

/** @throws FolkmootError `ERR_OPTION` */
function queryOptions(flags: QueryFlags): RpcQueryOptions {
  const { timeout = '0' } = flags;
  const timeoutMs = parseGoDuration(timeout);
  if (timeoutMs === undefined || timeoutMs < 0) {
    const text = `invalid value "${timeout}" for flag -timeout: give a duration, such as 500ms or 15s`;
    throw badFlag(text, timeout);
  }
  if (!/^[+-]?\d+$/.test(flags.relayFactor)) {
    const text = `invalid value "${flags.relayFactor}" for flag -relay-factor: give a number`;
    throw badFlag(text, flags.relayFactor);
  }
  const relayFactor = Number(flags.relayFactor);
  if (relayFactor < 0 || relayFactor > relayFactorMax) {
    throw badFlag(`Relay factor must be between 0 and ${relayFactorMax}`, flags.relayFactor);
  }
  const tags = tagsOf(flags.tag ?? []);
  for (const [key, expression] of Object.entries(tags)) {
    checkExpressions({ [`tag ${key}`]: expression });
  }
  return { nodes: flags.node ?? [], tags, requestAck: flags.ack, relayFactor, timeoutMs };
}

interface QueryToSend {
  readonly name: string;
  readonly payload: string | undefined;
  readonly options: RpcQueryOptions;
}

/** Runs until the query is over, or until Ctrl-C (exit code 1). */
async function ask(
  context: CommandContext,
  view: QueryView,
  client: RpcClient,
  { name, payload, options }: QueryToSend,
): Promise<number> {
  const dispatched = (): void => view.dispatched();
  const answer$ = client.query(name, payloadOf(context, payload), { ...options, dispatched });
  try {
    const isOver = await untilOver(answer$, context.signal, (answer) => view.show(answer));
    if (!isOver) return 1;
    view.end();
    return 0;
  } catch (error) {
    return fail(context, `Error sending query: ${reasonOf(error)}`);
  }
}

/** Resolves to `true` when all answers have arrived, or to `false` when aborted before. */
export function untilOver(
  answer$: Observable<RpcAnswer>,
  signal: AbortSignal,
  take: (answer: RpcAnswer) => void,
): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const asked = answer$.subscribe({
      next: take,
      error: reject,
      complete: () => resolve(true),
    });
    const stop = (): void => {
      asked.unsubscribe();
      resolve(false);
    };
    if (signal.aborted) stop();
    signal.addEventListener('abort', stop, { once: true });
  });
}
