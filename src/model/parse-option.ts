/** Validates integer options and boolean options. Each function throws `ERR_OPTION` for an invalid value. */

import { optionError } from './option-error.ts';

/** The allowed range of a numeric option, with both ends included. */
export interface NumberRule {
  readonly min: number;
  readonly max: number;
}

export function parseInteger(
  option: string,
  value: unknown,
  { min, max = Infinity }: { readonly min: number; readonly max?: number },
): number {
  const isInteger = typeof value === 'number' && Number.isSafeInteger(value);
  if (isInteger && value >= min && value <= max) return value;
  const range = max === Infinity ? `of at least ${min}` : `from ${min} to ${max}`;
  throw optionError(option, value, `Give a whole number ${range}.`);
}

export function parseBoolean(option: string, value: unknown): boolean {
  if (typeof value === 'boolean') return value;
  throw optionError(option, value, 'Give true or false.');
}
