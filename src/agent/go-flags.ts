/** Translates flags from Go's syntax (`-x=v`, `-x v`, `-flag=false`) into the syntax of the `commander` library. */

import type { Option } from 'commander';

import { FolkmootError } from '../model/error.ts';

/**
 * Reorders the arguments: the flags, then `--`, then the positional arguments. An unknown flag that follows a
 * positional argument is treated as positional too.
 *
 * @throws FolkmootError `ERR_OPTION` for a boolean flag whose value is neither true nor false.
 */
export function goFlags(args: readonly string[], options: readonly Option[]): string[] {
  const flags: string[] = [];
  const positionals: string[] = [];
  const rest = [...args];
  for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
    if (arg === '--') {
      positionals.push(...rest);
      break;
    }
    const { name, value } = /^--?(?<name>[^-=][^=]*)(?:=(?<value>[^]*))?$/.exec(arg)?.groups ?? {};
    const isHelp = name === 'h' || name === 'help';
    const option = options.find(({ long }) => long === `--${name}`);
    if (name === undefined || (option === undefined && positionals.length > 0 && !isHelp)) {
      positionals.push(arg);
    } else if (isHelp) flags.push('--help');
    // Give an unknown flag two dashes, so that the `commander` library suggests similar flags in its error.
    else if (option === undefined) flags.push(`--${name}`);
    else if (isSwitch(option)) flags.push(switched(option, name, value));
    else flags.push(...valued(name, value ?? rest.shift()));
  }
  return positionals.length === 0 ? flags : [...flags, '--', ...positionals];
}

/** Formats a flag with its value. If the value is missing, returns only the flag, and commander reports the error. */
function valued(name: string, value: string | undefined): string[] {
  return value === undefined ? [`--${name}`] : [`--${name}=${value}`];
}

const truths: ReadonlySet<string> = new Set(['1', 't', 'T', 'true', 'TRUE', 'True']);
const falsehoods: ReadonlySet<string> = new Set(['0', 'f', 'F', 'false', 'FALSE', 'False']);

function switched(option: Option, name: string, value = 'true'): string {
  if (truths.has(value)) return `--${name}`;
  if (falsehoods.has(value)) return opposite(option);
  const text = `invalid boolean value "${value}" for -${name}: give true or false`;
  throw new FolkmootError('ERR_OPTION', text, { option: name, value });
}

/** Whether an option takes no value. Also true for `--no-…` options, which commander's `isBoolean` excludes. */
export function isSwitch({ required, optional }: Option): boolean {
  return !required && !optional;
}

/** Returns the negated form of a boolean flag: `--no-x` for `--x`, and `--x` for `--no-x`. */
export function opposite({ long, negate }: Option): string {
  const name = (long ?? '').replace(/^--(?:no-)?/, '');
  return negate ? `--${name}` : `--no-${name}`;
}
