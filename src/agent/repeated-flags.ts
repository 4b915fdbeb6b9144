/** Finds flags whose value a later flag replaces. Serf drops such a value without a word. */

import type { Option } from 'commander';

import { printable } from './commands/printable.ts';
import { readFlags } from './read-flags.ts';

/** What one flag sets, such as `-bind` or `-tag role`, and the value. */
export type FlagSetting = readonly [target: string, value: unknown];

/** Returns one warning for each target that gets different values. It shows none of them, since they may be secrets. */
export function replacedValues(settings: readonly FlagSetting[]): readonly string[] {
  return [...Map.groupBy(settings, ([target]) => target)]
    .filter(([, all]) => new Set(all.map(([, value]) => value)).size > 1)
    .map(([target]) => `${printable(target)} is repeated, and only its last value counts.`);
}

/** The settings of a subcommand. `flags` are in the form that `goFlags` returns. */
export function settingsOf(
  flags: readonly string[],
  options: readonly Option[],
): readonly FlagSetting[] {
  return readFlags(
    flags.slice(0, flags.includes('--') ? flags.indexOf('--') : undefined),
    () => false,
  )
    .flatMap(({ flag, value }): FlagSetting[] => {
      const option = options.find(({ long }) => long === `--${flag}`);
      if (option === undefined) return [];
      if (value === undefined) return [[`-${option.name().replace(/^no-/, '')}`, option.negate]];
      const isRepeatable = option.parseArg !== undefined && option.argChoices === undefined;
      if (!isRepeatable) return [[`-${flag}`, value]];
      // Such a flag replaces a value only if it takes pairs, and a key is repeated.
      return option.flags.includes('=') ? [[`-${flag} ${value.split('=')[0]}`, value]] : [];
    })
    .toArray();
}
