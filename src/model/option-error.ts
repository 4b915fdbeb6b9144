/** Creates the error for an invalid option. All parts of the package use it. */

import { FolkmootError } from './error.ts';

/** Creates an `ERR_OPTION` that names the option, its value and the remedy. For a secret value, pass `'(hidden)'`. */
export function optionError(option: string, value: unknown, remedy: string): FolkmootError {
  const message = `Option ${option} is not valid: ${show(value)}. ${remedy}`;
  return new FolkmootError('ERR_OPTION', message, { option, value });
}

/** Maximum number of characters that an error message quotes from a string. */
const shownMax = 200;

function clipped(text: string): string {
  return text.length > shownMax ? `${text.slice(0, shownMax)}…` : text;
}

function show(value: unknown): string {
  if (typeof value === 'string') return `'${clipped(value)}'`;
  if (typeof value === 'object' && value !== null) {
    return Array.isArray(value) ? 'a list' : 'an object';
  }
  return typeof value === 'function' ? 'a function' : String(value);
}
