/** Translates flags from Go's syntax (`-x=v`, `-x v`, `-flag=false`) into the syntax of the `commander` library. */

import type { Option } from 'commander';

import { booleanOf } from '../options/boolean-text.ts';
import { FolkmootError } from '../model/error.ts';
import { isHelpFlag, readFlags } from './read-flags.ts';

/**
 * Reorders the arguments: the flags, then `--`, then the positional arguments. An unknown flag that follows a
 * positional argument is treated as positional too.
 *
 * @throws FolkmootError `ERR_OPTION` for a boolean flag whose value is neither true nor false.
 */
export function goFlags(args: readonly string[], options: readonly Option[]): string[] {
  const flags: string[] = [];
  const positionals: string[] = [];
  const optionOf = (name = '') => options.find(({ long }) => long === `--${name}`);
  const needsValue = (name: string): boolean => {
    const option = optionOf(name);
    return option !== undefined && !isSwitch(option);
  };
  for (const { at, text, flag, value } of readFlags(args, needsValue)) {
    if (text === '--') {
      positionals.push(...args.slice(at + 1));
      break;
    }
    const option = optionOf(flag);
    if (isHelpFlag(flag)) flags.push('--help');
    else if (flag === undefined || (option === undefined && positionals.length > 0)) {
      positionals.push(text);
    } else if (option !== undefined && isSwitch(option)) flags.push(switched(option, flag, value));
    // Commander reports an unknown flag or a missing value. With two dashes, it also suggests similar flags.
    else if (option === undefined || value === undefined) flags.push(`--${flag}`);
    else flags.push(`--${flag}=${value}`);
  }
  return positionals.length === 0 ? flags : [...flags, '--', ...positionals];
}

function switched(option: Option, name: string, value = 'true'): string {
  const isOn = booleanOf(value);
  if (isOn !== undefined) return isOn ? `--${name}` : opposite(option);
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
