/** A subcommand as data: help, completion and parsing are derived from the same table. */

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
  /** One line, for the list of subcommands. */
  readonly summary: string;
  /** What follows the name, such as `[flags] <name> [payload]`. */
  readonly usage: string;
  /** Completes the help sentence `Exit code 1 if …`. Leave out wrong usage and an unreachable agent. */
  readonly failure?: string;
  /** Further lines of its help. */
  readonly details?: string;
  /** Command lines, each with a description of its effect. */
  readonly examples: readonly (readonly [line: string, effect: string])[];
  readonly options: readonly Option[];
  /** Whether the subcommand connects to an agent. If so, it also gets `-rpc-addr` and `-rpc-auth`. */
  readonly isRemote: boolean;
  /** Resolves to the exit code. Rejects with `ERR_OPTION` for an invalid flag, which the caller reports. */
  readonly run: (context: CommandContext, given: Given<Flags>) => Promise<number>;
}

/** A subcommand with flags of any type. The compiler has checked them where the subcommand is defined. */
export type Subcommand = SubcommandSpec<never>;

/** Reports wrong usage, and returns the exit code. */
export function misuse(context: CommandContext, subcommand: string, text: string): number {
  context.err(`${text}\n`);
  context.err(`For flags and examples, run: folkmoot ${subcommand} --help\n`);
  return 1;
}

/** Reports an error, and returns the exit code. */
export function fail(context: CommandContext, text: string): number {
  // An agent's error may quote a name that contains control characters.
  context.err(`${context.isErrTerminal ? printableLines(text) : text}\n`);
  return 1;
}
