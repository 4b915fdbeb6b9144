/** `folkmoot event`: sends a user event to all members. */

import { Option } from 'commander';

import type { CommandContext } from './command-context.ts';
import { shownOn } from './printable.ts';
import { fail, misuse } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { reasonOf, withAgent } from './with-agent.ts';

export const eventSubcommand: SubcommandSpec<{ readonly coalesce: boolean }> = {
  name: 'event',
  summary: 'Send a user event through the cluster.',
  usage: '[flags] <name> [payload]',
  failure: 'the event is refused, for example for its size',
  examples: [
    ['folkmoot event deploy 4f2a', 'tell all members to deploy 4f2a'],
    ['folkmoot event -coalesce=false scale-up', 'deliver each one, even soon after another'],
  ],
  options: [
    new Option(
      '--coalesce',
      'of several with this name in a short time, only the last is delivered',
    ).default(true),
  ],
  isRemote: true,
  run: async (context, { positionals, flags }) => {
    const [name, payload, ...more] = positionals;
    if (name === undefined) return misuse(context, 'event', 'An event name must be specified.');
    if (more.length > 0) return misuse(context, 'event', tooMany);
    return withAgent(context, async (client) => {
      try {
        await client.emit(name, payloadOf(context, payload), { coalesce: flags.coalesce });
      } catch (error) {
        return fail(context, `Error sending event: ${reasonOf(error)}`);
      }
      context.out(
        `Event '${shownOn(context.terminal, name)}' dispatched! Coalescing enabled: ${flags.coalesce}\n`,
      );
      return 0;
    });
  },
};

/** Serf's error message, for events and queries. */
export const tooMany =
  'Too many command line arguments. Only a name and payload must be specified.';

/** Without an argument there is no payload, which agents distinguish from an empty one. */
export function payloadOf(
  { argumentBytes }: CommandContext,
  argument: string | undefined,
): Uint8Array | undefined {
  return argument === undefined ? undefined : argumentBytes(argument);
}
