/** `folkmoot monitor`: shows the agent's log and the cluster's events as they happen. */

import { styleText } from 'node:util';

import { Option } from 'commander';

import { FolkmootError } from '../../model/error.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import type { LogLevel } from '../../ports/rpc/log-level.ts';
import { parseLogLevel } from '../../ports/rpc/log-level.ts';
import type { CommandContext } from './command-context.ts';
import { eventText, goEventText } from './event-text.ts';
import { printable } from './printable.ts';
import { fail } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { reasonOf, untilOver, withAgent } from './with-agent.ts';

export const monitorSubcommand: SubcommandSpec<{ readonly logLevel: string }> = {
  name: 'monitor',
  summary: "Stream the agent's log and the cluster's events.",
  usage: '[flags]',
  failure: 'the agent stops',
  details: 'Begins with the latest lines of the log. Ctrl-C ends it.',
  examples: [
    ['folkmoot monitor -log-level=debug', "include debug lines, whatever the agent's log level is"],
  ],
  options: [new Option('--log-level <level>', 'trace, debug, info, warn or err').default('info')],
  isRemote: true,
  run: async (context, { flags }) => {
    const level = parseLogLevel(flags.logLevel);
    if (level === undefined) {
      const unknown = flags.logLevel.toUpperCase();
      const remedy = 'give trace, debug, info, warn or err';
      return fail(context, `Error starting monitor: Unknown log level: ${unknown}: ${remedy}`);
    }
    return withAgent(context, { handlesInterrupt: true }, (client) =>
      monitor(context, client, level),
    );
  },
};

async function monitor(
  context: CommandContext,
  client: RpcClient,
  level: LogLevel,
): Promise<number> {
  const { signal, out, terminal } = context;
  const textOf = terminal === undefined ? goEventText : eventText;
  try {
    await Promise.all([
      untilOver(client.monitor(level), signal, (line) => out(`${logLine(context, line)}\n`)),
      untilOver(client.stream(), signal, (event) => out(textOf(event))),
    ]);
    return 0;
  } catch (error) {
    const reason = reasonOf(error);
    return FolkmootError.is(error) && error.code === 'ERR_RPC'
      ? fail(context, `Error starting monitor: ${reason}`)
      : fail(context, `\nThe agent ended the monitor: it has left, ended or crashed. ${reason}`);
  }
}

const levelStyles = { ERR: 'red', WARN: 'yellow', DEBUG: 'gray', TRACE: 'gray' } as const;

/** Prepares a log line for output. On a terminal, colours the line by level and removes control characters. */
function logLine({ terminal }: CommandContext, line: string): string {
  if (terminal === undefined) return line;
  const harmless = line.split('\n').map(printable).join('\n');
  const level = /\[(?<level>ERR|WARN|DEBUG|TRACE)\]/.exec(harmless)?.groups?.['level'];
  const style = Object.entries(levelStyles).find(([name]) => name === level)?.[1];
  if (!terminal.colour || style === undefined) return harmless;
  return styleText(style, harmless, { validateStream: false });
}
