/** `folkmoot completion`: prints the script that lets a shell complete subcommands and flags. */

import type { Command } from 'commander';

import { misuse } from '../commands/subcommand.ts';
import type { SubcommandSpec } from '../commands/subcommand.ts';
import { bashCompletion } from './bash.ts';
import { completedSubcommands } from './command-table.ts';
import type { CompletedSubcommand } from './command-table.ts';
import { fishCompletion } from './fish.ts';
import { zshCompletion } from './zsh.ts';

/** Creates the `completion` subcommand. `commands` is a callback, because the list of subcommands is built later. */
export function completionSubcommand(commands: () => readonly Command[]): SubcommandSpec<object> {
  return {
    name: 'completion',
    summary: 'Print a shell completion script.',
    usage: 'bash|zsh|fish',
    examples: [
      ['source <(folkmoot completion bash)', 'in ~/.bashrc'],
      ['source <(folkmoot completion zsh)', 'in ~/.zshrc, after compinit'],
      ['folkmoot completion fish > ~/.config/fish/completions/folkmoot.fish', 'once'],
    ],
    options: [],
    isRemote: false,
    run: async (context, { positionals }) => {
      const [shell, ...more] = positionals;
      const script = more.length === 0 ? scripts.get(shell ?? '') : undefined;
      if (script === undefined) {
        return misuse(context, 'completion', 'Say which shell: bash, zsh or fish.');
      }
      context.out(script(completedSubcommands(commands())));
      return 0;
    },
  };
}

const scripts: ReadonlyMap<string, (subcommands: readonly CompletedSubcommand[]) => string> =
  new Map([
    ['bash', bashCompletion],
    ['zsh', zshCompletion],
    ['fish', fishCompletion],
  ]);
