/** Selects the subcommand of `folkmoot`. Loads only that subcommand's code, to keep the start-up fast. */

import { refuseOldNode } from '../system/processes/old-node.ts';
import { FolkmootError } from '../model/error.ts';
import { printableLines } from './commands/printable.ts';
import { versionText } from './commands/version.ts';
import type { ProgramHost } from './program-host.ts';

/** The messages of these errors say all that the user needs, so they are printed without a stack. */
const startErrors: ReadonlySet<string> = new Set(['ERR_OPTION', 'ERR_RUNTIME', 'ERR_WORKER']);

/** Runs the subcommand in `args` (`process.argv.slice(2)`). Resolves to the exit code, even after a usage error. */
export async function runProgram(args: readonly string[], host: ProgramHost): Promise<number> {
  try {
    refuseOldNode();
    return await dispatch(args, host);
  } catch (error) {
    if (!FolkmootError.is(error) || !startErrors.has(error.code)) throw error;
    host.err(`${printableLines(error.message)}\n`);
    return 1;
  }
}

async function dispatch(args: readonly string[], host: ProgramHost): Promise<number> {
  const at = args.findIndex((arg) => !arg.startsWith('-'));
  const lead = at === -1 ? args : args.slice(0, at);
  const [name, ...rest] = at === -1 ? [] : args.slice(at);
  if (asks(lead, versionFlags) || asks(rest, versionFlags) || args.join() === 'version') {
    host.out(versionText(host.version));
    return 0;
  }
  const isHelp = asks(lead, helpFlags) || name === 'help';
  const subcommand = name === 'help' ? rest[0] : name;
  const own = isHelp ? ['--help'] : rest;
  if (subcommand === 'agent') return runAgentCommand(own, host);
  if (subcommand === 'validate') return runValidateCommand(own, host);
  const { CommandLine } = await import('./command-line.ts');
  const line = await CommandLine.load(host, subcommand);
  if (subcommand !== undefined) return line.run(subcommand, own);
  return isHelp ? line.help() : line.noSubcommand(lead);
}

async function runAgentCommand(args: readonly string[], host: ProgramHost): Promise<number> {
  if (!asks(args, helpFlags)) return host.agent(args);
  const { agentHelp } = await import('./agent-help.ts');
  host.out(agentHelp());
  return 0;
}

async function runValidateCommand(args: readonly string[], host: ProgramHost): Promise<number> {
  if (!args.some((arg) => helpFlags.has(arg))) {
    return (await import('./validate.ts')).validate(args, host);
  }
  host.out((await import('./agent-help.ts')).validateHelp());
  return 0;
}

const versionFlags: ReadonlySet<string> = new Set(['-v', '-version', '--version']);
const helpFlags: ReadonlySet<string> = new Set(['-h', '-help', '--help']);

/** Whether one of `flags` is in `args` before the first positional argument. */
function asks(args: readonly string[], flags: ReadonlySet<string>): boolean {
  const end = args.findIndex((arg) => !arg.startsWith('-') || arg === '--');
  return args.slice(0, end === -1 ? undefined : end).some((arg) => flags.has(arg));
}
