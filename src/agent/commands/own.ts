/** What is shared by the subcommands that need a Folkmoot agent. */

import { Option } from 'commander';

import { FolkmootError } from '../../model/error.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import { rpcErrors } from '../../ports/rpc/protocol.ts';
import { parseGoDuration } from '../../model/go-duration.ts';
import type { CommandContext } from './command-context.ts';
import { badFlag, badFormat, repeated } from './flags.ts';
import { inFlags } from './in-flags.ts';
import { fail } from './subcommand.ts';
import { reasonOf, withAgent } from './with-agent.ts';

type Ask = Parameters<RpcClient['ask']>;

/** Sends an RPC command and shows the answer. @returns the exit code */
export async function askOwn(
  context: CommandContext,
  [command, body]: Ask,
  show: (answer: unknown) => number,
): Promise<number> {
  return withAgent(context, async (client) => {
    let answer: unknown;
    try {
      answer = await client.ask(command, body);
    } catch (error) {
      return ownFailure(context, error);
    }
    return show(answer);
  });
}

/**
 * Reports an error. Serf's own agents know none of these commands, so the message says if the agent
 * is one. @returns the exit code
 */
export async function ownFailure(context: CommandContext, error: unknown): Promise<number> {
  const isUnknown =
    FolkmootError.is(error) && error.details['error'] === rpcErrors.unsupportedCommand;
  if (!isUnknown) return fail(context, `Error: ${inFlags(reasonOf(error))}`);
  const other = (await isGoAgent(context))
    ? 'an agent of Serf’s own'
    : 'an older version, or a program that serves RPC without these commands';
  return fail(context, `This command needs a Folkmoot agent: at this RPC address is ${other}.`);
}

/**
 * Recognises a Go agent by the runtime version in its stats. This needs a new connection: a Go
 * agent closes the old one after an unknown command.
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

/** @throws FolkmootError `ERR_OPTION` */
export function demandFormat(format: string): 'text' | 'json' {
  if (format === 'text' || format === 'json') return format;
  throw badFlag(badFormat(format), format);
}

/** @throws FolkmootError `ERR_OPTION` */
export function durationMs(flag: string, text: string): number {
  const milliseconds = parseGoDuration(text);
  if (milliseconds !== undefined && milliseconds >= 0) return Math.ceil(milliseconds);
  throw badFlag(
    `invalid value "${text}" for flag -${flag}: give a duration, such as 500ms or 15s`,
    text,
  );
}

/** @throws FolkmootError `ERR_OPTION` */
export function wholeNumber(flag: string, text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw badFlag(`invalid value "${text}" for flag -${flag}: give a whole number`, text);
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
    repeated('--tag <tag>', 'only instances with this tag, with all of them'),
    new Option('--zone <zone>', 'only instances in this zone'),
    new Option('--all', 'also critical, draining and failed instances').default(false),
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
