/** Parses a single value from the text of an environment variable or a flag. */

import { booleanOf } from '../../options/boolean-text.ts';
import { configError } from './config-error.ts';
import type { KeyKind } from './config-key.ts';
import { decodeDuration } from './decode-config.ts';

/** The kinds of configuration keys that hold a single value. */
export type ScalarKind = Extract<KeyKind, 'text' | 'bool' | 'integer' | 'duration'>;

/** Parses a text as a value of the given kind. Returns `undefined` for an empty duration. Throws `ERR_OPTION`. */
export function parseScalar(
  kind: ScalarKind,
  text: string,
  where: string,
): string | boolean | number | undefined {
  switch (kind) {
    case 'text':
      return text;
    case 'bool':
      return parseBoolean(text, where);
    case 'integer':
      if (/^[+-]?\d{1,15}$/.test(text)) return Number(text);
      throw configError(where, `"${text}" is not a whole number.`);
    case 'duration':
      return decodeDuration(text, where);
    default:
      return kind satisfies never;
  }
}

function parseBoolean(text: string, where: string): boolean {
  const value = booleanOf(text);
  if (value !== undefined) return value;
  throw configError(where, `"${text}" is neither true nor false.`);
}
