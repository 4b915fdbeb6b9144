/** Creates the error for an invalid option. All parts of the package use it. */

import { FolkmootError } from '../model/error.ts';
import { isPromise } from '../utils/realms.ts';

/** The allowed values of a whole number, with both ends included. */
export interface Range {
  readonly min: number;
  readonly max?: number;
}

/** What is wrong with an option, as JSON data. The `folkmoot` command builds its own message from this data. */
export interface OptionProblem {
  /** The path of the option, such as `checks[0].ttlMs`. */
  readonly option: string;
  /** The value as a message shows it. A finite number stays a number. */
  readonly value: string | number;
  readonly remedy: string;
  /** Set if the option takes a whole number. */
  readonly range?: Range | undefined;
}

/** A registered symbol, because the error might come from another copy of this module. */
const problemKey = Symbol.for('folkmoot.option-problem');

/** Creates an `ERR_OPTION` that names the option, its value and the remedy. For a secret value, pass `'(hidden)'`. */
export function optionError(
  option: string,
  value: unknown,
  remedy: string,
  range?: Range,
): FolkmootError {
  const problem: OptionProblem = { option, value: show(value), remedy, range };
  const message = `Option ${escaped(option)} is ${problemText(problem)}`;
  const error = new FolkmootError('ERR_OPTION', message, { option, value });
  return Object.defineProperty(error, problemKey, { value: problem });
}

/** Returns the problem that an error of {@link optionError} carries, or `undefined` for any other error. */
export function problemOf(error: unknown): OptionProblem | undefined {
  if (!FolkmootError.is(error)) return undefined;
  return Reflect.get(error, problemKey) as OptionProblem | undefined; // Only `optionError` sets this key.
}

/** Describes a problem without naming the option. */
export function problemText({ value, remedy }: Pick<OptionProblem, 'value' | 'remedy'>): string {
  return `not valid: ${value}. ${remedy}`;
}

/** Describes a range, such as `from 1 to 64`. */
export function rangeText({ min, max }: Range, format: (end: number) => string = String): string {
  return max === undefined ? `of at least ${format(min)}` : `from ${format(min)} to ${format(max)}`;
}

/** Maximum number of characters that an error message quotes from a string. */
const shownMax = 200;

function clipped(text: string): string {
  return text.length > shownMax ? `${text.slice(0, shownMax)}…` : text;
}

/** Shows control characters as escapes, so that a value cannot add a line to a log or steer a terminal. */
export function escaped(text: string): string {
  return text.replaceAll(
    /[\p{Cc}\u2028-\u202e\u2066-\u2069]/gu,
    (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

function show(value: unknown): string | number {
  if (typeof value === 'number' && Number.isFinite(value)) return value;
  if (typeof value === 'string') return `'${escaped(clipped(value))}'`;
  if (isPromise(value)) return 'a promise that was not awaited';
  if (typeof value === 'object' && value !== null) {
    return Array.isArray(value) ? 'a list' : 'an object';
  }
  return typeof value === 'function' ? 'a function' : String(value);
}
