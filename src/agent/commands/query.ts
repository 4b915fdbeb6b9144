/** `folkmoot query`: sends a query to members, and shows their acknowledgements and responses. */

import { Option } from 'commander';

import type { RpcQueryOptions } from '../../ports/rpc/client/rpc-client.ts';
import { payloadOf, tooMany } from './event.ts';
import {
  badFlag,
  badValue,
  durationMs,
  formatOption,
  optionWithDefault,
  repeated,
  tagFilters,
} from './flags.ts';
import { QueryJson, QueryText } from './query-view.ts';
import { fail, misuse } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { warnOfUnknownMembers } from './unknown-members.ts';
import { untilOver, withAgent } from './with-agent.ts';
import { relayFactorMax } from '../../model/messages/message-bounds.ts';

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
  summary: 'Send a query to members, and show their responses.',
  usage: '[flags] <name> [payload]',
  failure: 'the query is refused or interrupted (getting no response is not an error)',
  details: 'Text output appears as responses arrive. JSON is printed when the query ends.',
  examples: [
    ['folkmoot query -tag role=web load', 'ask all web servers'],
    [
      'folkmoot query -node db-1 -node db-2 -timeout 2s uptime',
      'ask two members, and wait two seconds',
    ],
    ['folkmoot query -format=json load | jq .Responses', 'the responses by member name'],
  ],
  options: [
    formatOption(),
    repeated('--node <name>', 'ask only this member'),
    repeated('--tag <key=regexp>', 'ask only members whose tag matches'),
    new Option(
      '--timeout <duration>',
      'how long to wait, such as 500ms or 15s; default: chosen by the agent',
    ),
    new Option('--no-ack', 'do not request acks'),
    optionWithDefault(
      '--relay-factor <number>',
      'how many other members relay a copy of each response',
      '0',
    ),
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
    const handling = { handlesInterrupt: true, failure: 'Error sending query' };
    return withAgent(context, handling, async (client) => {
      await warnOfUnknownMembers(context, client, flags.node ?? []);
      using view = new View(context, { name, hasAcks: flags.ack });
      const dispatched = (): void => view.dispatched();
      const answer$ = client.query(name, payloadOf(context, payload), { ...options, dispatched });
      const isOver = await untilOver(answer$, context.signal, (answer) => view.show(answer));
      if (isOver) view.end();
      return isOver ? 0 : 1;
    });
  },
};

/** @throws FolkmootError `ERR_OPTION` */
function queryOptions(flags: QueryFlags): RpcQueryOptions {
  const timeoutMs = durationMs('timeout', flags.timeout ?? '0');
  if (!/^[+-]?\d+$/.test(flags.relayFactor)) {
    throw badValue('relay-factor', flags.relayFactor, 'a number');
  }
  const relayFactor = Number(flags.relayFactor);
  if (relayFactor < 0 || relayFactor > relayFactorMax) {
    throw badFlag(`Relay factor must be between 0 and ${relayFactorMax}`, flags.relayFactor);
  }
  const tags = tagFilters(flags.tag ?? []);
  return { nodes: flags.node ?? [], tags, requestAck: flags.ack, relayFactor, timeoutMs };
}
