/** Warns of member names that the agent does not know. As in Serf, the command still runs and succeeds. */

import { nearestText } from '../../options/known-options.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import type { CommandContext } from './command-context.ts';
import { printable } from './printable.ts';

export async function warnOfUnknownMembers(
  context: CommandContext,
  client: RpcClient,
  names: readonly string[],
): Promise<void> {
  if (names.length === 0) return;
  const known = (await client.members()).map(({ name }) => name);
  for (const name of new Set(names).difference(new Set(known))) {
    const meant = nearestText(name, known);
    const remedy =
      meant === undefined ? 'For the names, run: folkmoot members' : `Did you mean '${meant}'?`;
    context.err(`${printable(`The agent knows no member '${name}'. ${remedy}`)}\n`);
  }
}
