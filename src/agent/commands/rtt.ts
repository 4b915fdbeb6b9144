/** `folkmoot rtt`: estimates the round-trip time between two members from their network coordinates. */

import type { Coordinate } from '../../coordinates/coordinate.ts';
import { areCompatible, distance } from '../../coordinates/coordinate.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import type { CommandContext } from './command-context.ts';
import { printable, printableOn } from './printable.ts';
import { fail, misuse } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { withAgent } from './with-agent.ts';

export const rttSubcommand: SubcommandSpec<object> = {
  name: 'rtt',
  summary: 'Estimate the round-trip time between two members.',
  usage: '[flags] <node> [node]',
  failure: 'a member is not known',
  details:
    'The second member defaults to the agent itself. The estimate comes from network coordinates, not from a ping.',
  examples: [
    ['folkmoot rtt db-1', 'from this agent to db-1'],
    ['folkmoot rtt db-1 db-2', 'from db-1 to db-2'],
  ],
  options: [],
  isRemote: true,
  run: async (context, { positionals }) => {
    const [first, second, ...more] = positionals;
    if (first === undefined || more.length > 0) {
      return misuse(context, 'rtt', 'One or two node names must be specified');
    }
    return withAgent(context, { failure: 'Error getting coordinates' }, async (client) => {
      const names = [first, second ?? (await ownName(client))] as const;
      const from = await client.coordinate(names[0]);
      return estimate(context, names, [from, await client.coordinate(names[1])]);
    });
  },
};

async function ownName(client: RpcClient): Promise<string> {
  const stats = await client.stats();
  return stats.get('agent')?.get('name') ?? '';
}

function estimate(
  context: CommandContext,
  [a, b]: readonly [string, string],
  [from, to]: readonly [Coordinate | undefined, Coordinate | undefined],
): number {
  if (from === undefined || to === undefined) {
    const unknown = JSON.stringify(from === undefined ? a : b);
    const remedy =
      'look for the name in folkmoot members; a new member has coordinates after some seconds';
    return fail(context, `Could not find a coordinate for node ${unknown}: ${remedy}`);
  }
  if (!areCompatible(from, to)) {
    return fail(context, printable(`The coordinates of ${a} and ${b} have different dimensions.`));
  }
  const milliseconds = (distance(from, to) * 1_000).toFixed(3);
  context.out(
    `Estimated ${printableOn(context.terminal, `${a} <-> ${b}`)} rtt: ${milliseconds} ms\n`,
  );
  return 0;
}
