/** `folkmoot monitor`: shows the agent's log and the cluster's events as they come. */

import { styleText } from 'node:util';

import { Option } from 'commander';
import type { Observable, Subscription } from 'rxjs';

import { FolkmootError } from '../../model/error.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import type { LogLevel } from '../../ports/rpc/log-level.ts';
import { parseLogLevel } from '../../ports/rpc/log-level.ts';
import type { CommandContext } from './command-context.ts';
import { eventText, goEventText } from './event-text.ts';
import { printable } from './printable.ts';
import { fail } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { reasonOf, withAgent } from './with-agent.ts';

export const monitorSubcommand: SubcommandSpec<{ readonly logLevel: string }> = {
  name: 'monitor',
  summary: "Show the agent's log and the cluster's events as they come.",
  usage: '[flags]',
  failure: 'the agent ends; Ctrl-C gives 0',
  details: 'Begins with the latest lines of the log. Ctrl-C ends it.',
  examples: [['folkmoot monitor -log-level=debug', 'also what the agent itself does not log']],
  options: [new Option('--log-level <level>', 'trace, debug, info, warn or err').default('info')],
  isRemote: true,
  run: async (context, { flags }) => {
    const level = parseLogLevel(flags.logLevel);
    if (level === undefined) {
      const unknown = flags.logLevel.toUpperCase();
      const remedy = 'give trace, debug, info, warn or err';
      return fail(context, `Error starting monitor: Unknown log level: ${unknown}: ${remedy}`);
    }
    return withAgent(context, (client) => monitor(context, client, level), {
      handlesInterrupt: true,
    });
  },
};

function monitor(context: CommandContext, client: RpcClient, level: LogLevel): Promise<number> {
  const { signal, out, terminal } = context;
  return new Promise((resolve, reject) => {
    const shown: Subscription[] = [];
    const end = (exitCode: number): void => {
      for (const subscription of shown) subscription.unsubscribe();
      resolve(exitCode);
    };
    const follow = <T>(what: Observable<T>, text: (value: T) => string): void => {
      const subscription = what.subscribe({
        next: (value) => out(text(value)),
        error: (error: unknown) => {
          if (signal.aborted) return;
          try {
            end(complain(context, error));
          } catch (fault) {
            reject(fault);
          }
        },
      });
      shown.push(subscription);
    };
    signal.addEventListener('abort', () => end(0), { once: true });
    if (signal.aborted) return end(0);
    follow(client.monitor(level), (line) => `${logLine(context, line)}\n`);
    follow(client.stream(), terminal === undefined ? goEventText : eventText);
    return undefined;
  });
}

function complain(context: CommandContext, error: unknown): number {
  if (FolkmootError.is(error) && error.code === 'ERR_RPC') {
    return fail(context, `Error starting monitor: ${reasonOf(error)}`);
  }
  const reason = reasonOf(error);
  return fail(context, `\nThe agent ended the monitor: it has left, ended or crashed. ${reason}`);
}

const levelStyles = { ERR: 'red', WARN: 'yellow', DEBUG: 'gray', TRACE: 'gray' } as const;

/** The line as received; on a terminal, without control characters and with its level in colour. */
function logLine({ terminal }: CommandContext, line: string): string {
  if (terminal === undefined) return line;
  const harmless = line.split('\n').map(printable).join('\n');
  const level = /\[(?<level>ERR|WARN|DEBUG|TRACE)\]/.exec(harmless)?.groups?.['level'];
  const style = Object.entries(levelStyles).find(([name]) => name === level)?.[1];
  if (!terminal.colour || style === undefined) return harmless;
  return styleText(style, harmless, { validateStream: false });
}
