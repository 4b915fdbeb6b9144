/** Parses the flags of a subcommand and runs it, or prints help. */

import { Command, CommanderError, Option } from 'commander';
import type { HelpConfiguration } from 'commander';

import { nearestText } from '../options/known-options.ts';
import type { RpcClientOptions } from '../ports/rpc/client/rpc-options.ts';
import type { CommandContext } from './commands/command-context.ts';
import { escapedAsJson, printable } from './commands/printable.ts';
import type { Subcommand } from './commands/subcommand.ts';
import { loadSubcommand, loadSubcommands } from './commands/subcommands.ts';
import { valueOf, withoutEffect } from './config/variables.ts';
import { goFlags, isSwitch, opposite } from './go-flags.ts';
import { helpGroupOf } from './help-groups.ts';
import type { ProgramHost } from './program-host.ts';
import { booleanOf } from '../options/boolean-text.ts';
import { replacedValues, settingsOf } from './repeated-flags.ts';
import { startSubcommand } from './start-flags.ts';

/** Serf's exit code for a missing or unknown subcommand. */
const noCommand = 127;

/** Simplifies the help text that the `commander` library prints. */
const helpForm: HelpConfiguration = {
  subcommandTerm: (command) => command.name(),
  styleTitle: (title) => (title === 'Options:' ? 'Flags:' : title),
  optionDescription: ({ description, argChoices, defaultValue, defaultValueDescription }) => {
    const notes = argChoices === undefined ? [] : [argChoices.join(', ')];
    const initial: unknown = defaultValueDescription ?? defaultValue;
    if (typeof initial === 'string' || initial === true) notes.push(`default: ${initial}`);
    return notes.length === 0 ? description : `${description} (${notes.join('; ')})`;
  },
};

export class CommandLine {
  readonly #host: ProgramHost;
  readonly #root: Command;
  #exitCode = 0;

  /** Loads only the named subcommand. If the name is unknown, loads all subcommands so that the help can list them. */
  static async load(host: ProgramHost, name: string | undefined): Promise<CommandLine> {
    const line = new CommandLine(host);
    const only = name === 'start' ? startSubcommand(host.start) : await loadSubcommand(name ?? '');
    if (only === undefined) await line.#addAll();
    else line.#root.addCommand(line.#command(only));
    return line;
  }

  private constructor(host: ProgramHost) {
    this.#host = host;
    this.#root = new Command('folkmoot')
      .description('Servers discovering servers, speaking the gossip protocol of HashiCorp Serf.')
      .usage('<command> [flags] [arguments]')
      .helpOption('-h, --help', 'show this help')
      .helpCommand(false)
      .exitOverride()
      .configureOutput({ writeOut: host.out, writeErr: host.err })
      .configureHelp(helpForm)
      .showHelpAfterError('For a list of commands, run: folkmoot --help')
      .addHelpText('after', '\nfolkmoot <command> --help shows more. Flags have one dash or two.');
  }

  async #addAll(): Promise<void> {
    const { agentSummary, validateSummary } = await import('./agent-help.ts');
    const { completionSubcommand } = await import('./completion/completion.ts');
    this.#root.addCommand(new Command('agent').description(agentSummary));
    this.#root.addCommand(new Command('validate').description(validateSummary));
    const all = [
      startSubcommand(this.#host.start),
      ...(await loadSubcommands()),
      completionSubcommand(() => this.#root.commands),
    ];
    for (const subcommand of all) this.#root.addCommand(this.#command(subcommand));
    for (const command of this.#root.commands) command.helpGroup(helpGroupOf(command.name()));
  }

  help(): number {
    this.#root.outputHelp();
    return 0;
  }

  noSubcommand(lead: readonly string[]): number {
    if (lead[0] !== undefined) this.#host.err(`error: unknown option '${printable(lead[0])}'\n\n`);
    this.#root.outputHelp({ error: true });
    return noCommand;
  }

  async run(name: string, args: readonly string[]): Promise<number> {
    try {
      const known = this.#root.commands.find((command) => command.name() === name);
      // Drop the flags of an unknown subcommand. Otherwise `--help` would make the `commander` library print the help
      // instead of reporting the error.
      const flags = known === undefined ? [] : goFlags(args, known.options);
      for (const text of replacedValues(settingsOf(flags, known?.options ?? [])))
        this.#host.err(`${text}\n`);
      await this.#root.parseAsync([name, ...flags], { from: 'user' });
      return this.#exitCode;
    } catch (error) {
      // The `commander` library has already printed the error, or the help that was asked for.
      if (error instanceof CommanderError) {
        return error.code === 'commander.unknownCommand' ? noCommand : error.exitCode;
      }
      throw error;
    }
  }

  #command(subcommand: Subcommand): Command {
    const command = new Command(subcommand.name)
      .copyInheritedSettings(this.#root)
      .showHelpAfterError('Add --help to see the valid flags.')
      .description(descriptionOf(subcommand))
      .summary(subcommand.summary)
      .usage(subcommand.usage)
      .helpOption('-h, --help', 'show this help')
      .addHelpText('after', `\n${examplesText(subcommand)}`);
    const isStart = subcommand.name === 'start';
    if (isStart) command.allowExcessArguments(false);
    else
      command.argument('[arguments...]').configureHelp({ ...helpForm, visibleArguments: () => [] });
    const options = [...subcommand.options, ...(subcommand.isRemote ? remoteOptions() : [])];
    for (const option of options) command.addOption(option);
    for (const option of options.filter(isSwitch)) {
      command.addOption(new Option(opposite(option)).hideHelp());
      // Commander gives `--no-x` no default beside `--x`, and would show an explicit one in the help.
      if (option.negate) command.setOptionValueWithSource(option.attributeName(), true, 'default');
    }
    return command.action(async () => {
      const flags = command.opts<RemoteFlags>();
      // The cast is safe: `flags` were parsed with this subcommand's own options.
      const run = subcommand.run as (context: CommandContext, given: object) => Promise<number>;
      const positionals = command.args;
      if (positionals.length > 0 && !takesArguments(subcommand)) {
        // `-force false` would otherwise turn the flag on.
        const word = positionals.find((text) => booleanOf(text) !== undefined);
        if (word !== undefined) {
          command.error(`error: '${word}' is not a flag. Write a boolean as -flag=${word}.`);
        }
        this.#host.err(
          `Ignored: ${printable(positionals.join(' '))}. ${subcommand.name} takes flags only.\n`,
        );
        const hint = subcommand.ignoredHint?.(positionals[0] ?? '');
        if (hint !== undefined) this.#host.err(`${printable(hint)}\n`);
      }
      this.#exitCode = await run(this.#context(flags, subcommand), { positionals, flags });
    });
  }

  #context({ rpcAddr, rpcAuth }: RemoteFlags, { isRemote }: Subcommand): CommandContext {
    const { environment, connect, out, err, terminal, isErrTerminal } = this.#host;
    // Catch Ctrl-C only if the subcommand connects to an agent. Other subcommands end quickly or have their own Ctrl-C
    // handler.
    const signal = isRemote ? this.#host.interrupts() : new AbortController().signal;
    const address = rpcAddr ?? firstSet(environment, ['FOLKMOOT_RPC_ADDR', 'SERF_RPC_ADDR']);
    const authKey = rpcAuth ?? firstSet(environment, ['FOLKMOOT_RPC_AUTH', 'SERF_RPC_AUTH']);
    if (isRemote) for (const text of unknownRpcVariables(environment)) err(`${text}\n`);
    const options: RpcClientOptions = {
      ...(address !== undefined && { address }),
      ...(authKey !== undefined && { authKey }),
      responseTimeoutMs,
      signal,
    };
    return {
      out: (text) =>
        out(terminal !== undefined && typeof text === 'string' ? escapedAsJson(text) : text),
      err: (text) => err(isErrTerminal ? escapedAsJson(text) : text),
      terminal,
      isErrTerminal,
      argumentBytes: this.#host.argumentBytes,
      version: this.#host.version,
      environment,
      signal,
      connect: (more) => connect({ ...options, ...more }),
    };
  }
}

/** Timeout for an RPC response. It is long, because a `join` with many unresponsive addresses takes a long time. */
const responseTimeoutMs = 600_000;

interface RemoteFlags {
  readonly rpcAddr?: string;
  readonly rpcAuth?: string;
}

function remoteOptions(): Option[] {
  return [
    new Option(
      '--rpc-addr <host:port>',
      'RPC port of the agent (default: $FOLKMOOT_RPC_ADDR, $SERF_RPC_ADDR or 127.0.0.1:7373)',
    ),
    new Option(
      '--rpc-auth <key>',
      'auth key of the agent (default: $FOLKMOOT_RPC_AUTH, $SERF_RPC_AUTH or none)',
    ),
  ];
}

/** Returns the value of the first variable in `names` that is set. As in Serf, an empty variable is skipped. */
function firstSet(
  environment: ProgramHost['environment'],
  names: readonly string[],
): string | undefined {
  return names.map((name) => valueOf(environment, name)).find((value) => value !== undefined);
}

/** Warns about misspelt `FOLKMOOT_RPC_…` variables, because a typo could select the wrong agent. */
function unknownRpcVariables(environment: ProgramHost['environment']): readonly string[] {
  const prefix = 'FOLKMOOT_RPC_';
  const known = [`${prefix}ADDR`, `${prefix}AUTH`];
  return withoutEffect(environment, {
    prefix,
    known,
    meant: (rest) => nearestText(`${prefix}${rest}`, known),
  });
}

function takesArguments({ usage }: Subcommand): boolean {
  return usage.replace('[flags]', '').trim() !== '';
}

function descriptionOf({ summary, details, failure }: Subcommand): string {
  const exit = failure === undefined ? undefined : `Exit code 1 if ${failure}.`;
  return [summary, details, exit].filter((line) => line !== undefined).join('\n');
}

function examplesText({ examples }: Subcommand): string {
  const lines = examples.map(([line, effect]) => `  ${line}\n      ${effect}`);
  return ['Examples:', ...lines].join('\n');
}
