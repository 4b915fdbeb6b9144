/** Describes a subcommand as data. Its help, shell completion and flag parsing are all derived from this data. */

import type { Option } from 'commander';

import type { CommandContext } from './command-context.ts';
import { printableLines } from './printable.ts';

/** The parsed arguments of a subcommand. */
export interface Given<Flags> {
  readonly positionals: readonly string[];
  readonly flags: Flags;
}

export interface SubcommandSpec<Flags> {
  readonly name: string;
  /** A one-line description for the list of subcommands. */
  readonly summary: string;
  /** The usage text after the subcommand's name, such as `[flags] <name> [payload]`. */
  readonly usage: string;
  /** The text after `Exit code 1 if` in the help. List only the failures that are specific to this subcommand. */
  readonly failure?: string;
  /** Additional text that the subcommand's help prints below the summary. */
  readonly details?: string;
  /** What to suggest to a user who gives an argument, although the subcommand takes none. */
  readonly ignoredHint?: (argument: string) => string;
  /** Example command lines, each with a description of its effect. */
  readonly examples: readonly (readonly [line: string, effect: string])[];
  readonly options: readonly Option[];
  /** Whether the subcommand connects to an agent. If so, it also gets `-rpc-addr` and `-rpc-auth`. */
  readonly isRemote: boolean;
  /** Runs the subcommand, and resolves to the exit code. Rejects with `ERR_OPTION` if a flag is invalid. */
  readonly run: (context: CommandContext, given: Given<Flags>) => Promise<number>;
}

/** Any subcommand, regardless of the type of its flags. */
export type Subcommand = SubcommandSpec<never>;

/** Reports a usage error with a pointer to `--help`, and returns the exit code. */
export function misuse(context: CommandContext, subcommand: string, text: string): number {
  fail(context, text);
  context.err(`For flags and examples, run: folkmoot ${subcommand} --help\n`);
  return 1;
}

/** Reports an error, and returns the exit code. */
export function fail(context: CommandContext, text: string): number {
  // An error may quote a name with control characters, and even a redirected one is read in a terminal later.
  context.err(`${printableLines(text)}\n`);
  return 1;
}
