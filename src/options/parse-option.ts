/** Validates the simplest kinds of options. Each function throws `ERR_OPTION` for an invalid value. */

import { optionError, rangeText } from './option-error.ts';
import type { Range } from './option-error.ts';

export function parseInteger(option: string, value: unknown, range: Range): number {
  const { min, max = Infinity } = range;
  const isInteger = typeof value === 'number' && Number.isSafeInteger(value);
  if (isInteger && value >= min && value <= max) return value;
  // A variable of the environment is always a string.
  const isQuoted = typeof value === 'string' && /^-?\d+$/.test(value);
  const remedy = isQuoted ? ' Write it without quotes, or convert it with Number().' : '';
  throw optionError(option, value, `Give a whole number ${rangeText(range)}.${remedy}`, range);
}

export function parseBoolean(option: string, value: unknown): boolean {
  if (typeof value === 'boolean') return value;
  throw optionError(option, value, 'Give true or false.');
}

export function parseChoice<T extends string>(
  option: string,
  value: unknown,
  choices: readonly T[],
): T {
  const chosen = choices.find((candidate) => candidate === value);
  if (chosen !== undefined) return chosen;
  throw optionError(option, value, `Give ${choices.map((text) => `'${text}'`).join(' or ')}.`);
}
