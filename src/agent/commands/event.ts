/** `folkmoot event`: sends a user event to all members. */

import { Option } from 'commander';

import type { CommandContext } from './command-context.ts';
import { printableOn } from './printable.ts';
import { misuse } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { withAgent } from './with-agent.ts';

export const eventSubcommand: SubcommandSpec<{ readonly coalesce: boolean }> = {
  name: 'event',
  summary: 'Send a user event through the cluster.',
  usage: '[flags] <name> [payload]',
  failure: 'the agent refuses the event, for example because it is too large',
  examples: [
    ['folkmoot event deploy 4f2a', 'tell all members to deploy 4f2a'],
    [
      'folkmoot event -coalesce=false scale-up',
      'deliver every such event, even in quick succession',
    ],
  ],
  options: [
    new Option(
      '--coalesce',
      'let members skip this event if a newer one with the same name follows quickly',
    ).default(true),
  ],
  isRemote: true,
  run: async (context, { positionals, flags }) => {
    const [name, payload, ...more] = positionals;
    if (name === undefined) return misuse(context, 'event', 'An event name must be specified.');
    if (more.length > 0) return misuse(context, 'event', tooMany);
    return withAgent(context, { failure: 'Error sending event' }, async (client) => {
      await client.emit(name, payloadOf(context, payload), { coalesce: flags.coalesce });
      const shown = printableOn(context.terminal, name);
      context.out(`Event '${shown}' dispatched! Coalescing enabled: ${flags.coalesce}\n`);
      return 0;
    });
  },
};

/** Serf's error message when `event` or `query` gets too many arguments. */
export const tooMany =
  'Too many command line arguments. Only a name and payload must be specified.';

/** Converts an argument to a payload. Returns `undefined` (no payload at all) if the argument is missing. */
export function payloadOf(
  { argumentBytes }: CommandContext,
  argument: string | undefined,
): Uint8Array | undefined {
  return argument === undefined ? undefined : argumentBytes(argument);
}
