/** Checks that numbers and durations are in range. Error messages show values in the format that users write. */

import { formatGoDuration } from '../../model/go-duration.ts';
import { configError } from './config-error.ts';
import type { Range } from './config-key.ts';
import { configKeys } from './config-keys.ts';
import type { MergedConfig } from './config-source.ts';

type Keys = typeof configKeys;
type RangedName = {
  [Name in keyof Keys]: Keys[Name] extends { readonly range: Range } ? Name : never;
}[keyof Keys];

/** Returns the key's value, rounded up to an integer. Throws `ERR_OPTION` if that integer is out of range. */
export function whole(
  { config, origin }: MergedConfig,
  name: RangedName,
  { min, max }: Range = configKeys[name].range,
): number | undefined {
  const value = config[name];
  if (value === undefined) return undefined;
  const rounded = Math.ceil(value);
  if (rounded >= min && rounded <= max) return rounded;
  const show = (number: number): string =>
    name.endsWith('Ms') ? formatGoDuration(number) : String(number);
  throw configError(
    origin(name),
    `${show(value)} is not possible. Give ${show(min)} to ${show(max)}.`,
  );
}

/** Calls {@link whole} for several configuration keys. Returns the values that are set, keyed by API option name. */
export function wholeNumbers(
  merged: MergedConfig,
  keys: readonly (readonly [option: string, name: RangedName])[],
): Readonly<Record<string, number>> {
  const values = keys.flatMap(([option, name]) => {
    const value = whole(merged, name);
    return value === undefined ? [] : [[option, value] as const];
  });
  return Object.fromEntries(values);
}

/** If a duration is below its minimum, warns and returns the minimum instead, as Serf does. */
export function atLeast(
  merged: MergedConfig,
  name: 'retryIntervalMs' | 'broadcastTimeoutMs',
  warnings: string[],
): number {
  const { initial, range }: { initial: number; range: Range } = configKeys[name];
  const value = whole(merged, name, { min: -range.max, max: range.max }) ?? initial;
  if (value >= range.min) return value;
  warnings.push(
    `${merged.origin(name)}: ${formatGoDuration(value)} is too short, ${formatGoDuration(range.min)} is taken.`,
  );
  return range.min;
}
