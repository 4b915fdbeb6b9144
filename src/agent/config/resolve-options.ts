/** Reads the values of options from the configuration. Error messages show values in the format that users write. */

import { formatGoDuration } from '../../options/go-duration.ts';
import type { Range } from '../../options/option-error.ts';
import type { OptionTable } from '../../options/option-table.ts';
import { configError, named } from './config-error.ts';
import { fieldOf } from './config-key.ts';
import type { KeyedOption } from './config-key.ts';
import { configKeys } from './config-keys.ts';
import type { ConfigName } from './config-keys.ts';
import type { MergedConfig } from './config-source.ts';

type Keys = typeof configKeys;
type RangedName = {
  [Name in keyof Keys]: Keys[Name] extends { readonly range: Required<Range> } ? Name : never;
}[keyof Keys];

/**
 * Returns the options of a table as the configuration sets them, ready to be passed to the API. `resolved` has the
 * options for which the agent has rules of its own. The type parameter is the interface that the table describes.
 *
 * @throws FolkmootError `ERR_OPTION`, naming the file, variable or flag that has the invalid value.
 */
export function optionsOf<Input>(
  merged: MergedConfig,
  table: NoInfer<OptionTable<Input>> & OptionTable,
  resolved: NoInfer<Partial<Input>> = {},
): Input {
  const options: Record<string, unknown> = { ...resolved };
  for (const [option, row] of Object.entries<OptionTable[string]>(table)) {
    if (row.agent === undefined || option in resolved) continue;
    const value = valueOf(merged, option, row);
    if (value !== undefined) options[option] = value;
  }
  return options as Input; // Each value has passed the validation of its row.
}

function valueOf(merged: MergedConfig, option: string, row: KeyedOption): unknown {
  // The casts are safe, because `configKeys` has a key for each row, with the row's range.
  const name = fieldOf(row) as ConfigName;
  if (row.range !== undefined) return whole(merged, name as RangedName);
  if (row.agent.isNegated === true) return merged.config[name] !== true;
  const value = merged.config[name] ?? row.initial;
  named(merged, name, () => row.parse(option, value));
  return value;
}

/** Returns the key's value, rounded up to an integer. Throws `ERR_OPTION` if that integer is out of range. */
export function whole(
  { config, origin }: MergedConfig,
  name: RangedName,
  { min, max }: Required<Range> = configKeys[name].range,
): number | undefined {
  const value = config[name];
  if (value === undefined) return undefined;
  const rounded = Math.ceil(value);
  if (rounded >= min && rounded <= max) return rounded;
  const show = (number: number): string => {
    if (!name.endsWith('Ms')) return String(number);
    return `${number < 0 ? '-' : ''}${formatGoDuration(Math.abs(number))}`;
  };
  throw configError(
    origin(name),
    `${show(value)} is not possible. Give ${show(min)} to ${show(max)}.`,
  );
}

/** If a duration is below its minimum, warns and returns the minimum instead, as Serf does. */
export function atLeast(
  merged: MergedConfig,
  name: 'retryIntervalMs' | 'broadcastTimeoutMs',
  warnings: string[],
): number {
  const { initial, range } = configKeys[name];
  const value = whole(merged, name, { min: -range.max, max: range.max }) ?? Number(initial);
  if (value >= range.min) return value;
  warnings.push(
    `${merged.origin(name)}: ${formatGoDuration(value)} is too short, ${formatGoDuration(range.min)} is taken.`,
  );
  return range.min;
}
