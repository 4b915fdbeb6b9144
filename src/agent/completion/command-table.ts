/** Describes subcommands and flags for the shell completion scripts. The data comes from the parser's definitions. */

import type { Command } from 'commander';

import { configKeys } from '../config/config-keys.ts';
import { describeKey } from '../config/config-key.ts';
import type { ConfigKey } from '../config/config-key.ts';
import { isSwitch } from '../go-flags.ts';

export interface CompletedFlag {
  /** The flag's name without leading dashes. */
  readonly name: string;
  readonly summary: string;
  /** What the flag takes: no value (`none`), a file name (`file`), free text (`any`), or one value from a list. */
  readonly value: 'none' | 'file' | 'any' | readonly string[];
}

export interface CompletedSubcommand {
  readonly name: string;
  readonly summary: string;
  readonly flags: readonly CompletedFlag[];
  /** The possible positional arguments. */
  readonly positionals: readonly string[];
}

export const shells = ['bash', 'zsh', 'fish'] as const;

/** Describes the subcommands for completion. Hidden options are left out. */
export function completedSubcommands(commands: readonly Command[]): readonly CompletedSubcommand[] {
  return commands.map((command) => {
    const name = command.name();
    const flags = name === 'agent' || name === 'validate' ? agentFlags() : flagsOf(command);
    return {
      name,
      summary: command.description().split('\n', 1)[0] ?? '',
      flags: [
        ...flags,
        ...(name === 'validate' ? [elsewhere] : []),
        { name: 'help', summary: 'show flags and examples', value: 'none' },
      ],
      positionals: name === 'completion' ? shells : [],
    };
  });
}

const levels = ['trace', 'debug', 'info', 'warn', 'err'];
const known: ReadonlyMap<string, readonly string[]> = new Map([
  ['format', ['text', 'json']],
  ['log-level', levels],
  ['profile', ['lan', 'wan', 'local']],
]);

function flagsOf(command: Command): CompletedFlag[] {
  return command.options
    .filter(({ hidden }) => !hidden)
    .map((option) => {
      const name = (option.long ?? '').replace('--', '');
      const values = option.argChoices ?? known.get(name);
      const value = isSwitch(option) ? 'none' : (values ?? 'any');
      return { name, summary: option.description, value };
    });
}

const fileFlag = /(?:^|-)(?:file|dir|snapshot)$/;

function agentFlags(): CompletedFlag[] {
  const flags = Object.values<ConfigKey>(configKeys).flatMap((key): CompletedFlag[] => {
    const { flag, kind } = key;
    if (flag === undefined) return [];
    const values = known.get(flag) ?? (fileFlag.test(flag) ? 'file' : 'any');
    return [{ name: flag, summary: describeKey(key), value: kind === 'bool' ? 'none' : values }];
  });
  return [
    ...flags,
    { name: 'config-file', summary: 'a JSON file to read (repeatable)', value: 'file' },
    { name: 'config-dir', summary: 'a directory of JSON files to read', value: 'file' },
  ];
}

const elsewhere = {
  name: 'elsewhere',
  summary: 'check for another machine',
  value: 'none',
} as const;
