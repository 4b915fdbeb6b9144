/** Parses a tag that is written as `key=value`. */

import { configError } from './config-error.ts';

/** Splits a tag into key and value at the first `=`. The value may be empty. Throws `ERR_OPTION`. */
export function parseTag(text: string, where: string): readonly [string, string] {
  const equals = text.indexOf('=');
  if (equals > 0) return [text.slice(0, equals), text.slice(equals + 1)];
  throw configError(where, `'${text}' is not a tag. Write it as key=value.`);
}
