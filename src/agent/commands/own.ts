/** Shared code for the subcommands that work only with a Folkmoot agent, not with Serf's Go agent. */

import { Option } from 'commander';

import { FolkmootError } from '../../model/error.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import { rpcErrors } from '../../ports/rpc/protocol.ts';
import type { CommandContext } from './command-context.ts';
import { booleanOption, repeated } from './flags.ts';
import { inFlags } from './in-flags.ts';
import { fail } from './subcommand.ts';
import { reasonOf, withAgent } from './with-agent.ts';

type Ask = Parameters<RpcClient['ask']>;

/** Sends an RPC command and shows the response. Resolves to the exit code. */
export async function askOwn(
  context: CommandContext,
  [command, body]: Ask,
  show: (answer: unknown, client: RpcClient) => number | Promise<number>,
): Promise<number> {
  return withAgent(context, { isOwn: true }, async (client) => {
    let answer: unknown;
    try {
      answer = await client.ask(command, body);
    } catch (error) {
      return ownFailure(context, error);
    }
    return show(answer, client);
  });
}

/** Reports an error, and resolves to the exit code. Adds a hint if the agent does not know the command. */
export async function ownFailure(context: CommandContext, error: unknown): Promise<number> {
  if (!FolkmootError.is(error)) throw error;
  if (error.details['error'] !== rpcErrors.unsupportedCommand) {
    return fail(context, `Error: ${inFlags(error) ?? reasonOf(error)}`);
  }
  const other = (await isGoAgent(context))
    ? 'an agent of Serf’s own'
    : 'an earlier release, or a program that serves RPC without these commands';
  return fail(context, `This command needs a Folkmoot agent: at this RPC address is ${other}.`);
}

/**
 * Whether the agent is Serf's Go agent, according to the runtime version in its stats. The caller has just sent an
 * unknown command, which makes a Go agent disconnect. This function therefore opens a new connection.
 */
async function isGoAgent(context: CommandContext): Promise<boolean> {
  try {
    await using client = await context.connect();
    const runtime = (await client.stats()).get('runtime');
    return runtime?.get('version')?.startsWith('go') === true;
  } catch {
    return false;
  }
}

export function json(value: unknown): string {
  return `${JSON.stringify(value, undefined, 2)}\n`;
}

/** Flags that select instances of a service. */
export interface SelectionFlags {
  readonly tag?: readonly string[];
  readonly zone?: string;
  readonly all: boolean;
}

export function selectionOptions(): Option[] {
  return [
    repeated('--tag <tag>', 'only instances that have this tag'),
    new Option('--zone <zone>', 'only instances in this zone'),
    booleanOption('--all', 'include critical, draining and failed instances'),
  ];
}

export function selectionBody({
  tag,
  zone,
  all,
}: SelectionFlags): Readonly<Record<string, unknown>> {
  return {
    ...(tag !== undefined && { tag }),
    ...(zone !== undefined && { zone }),
    ...(all && { healthy: false }),
  };
}
