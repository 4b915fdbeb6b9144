/** Parses the options for server addresses and credentials. */

import { matching, optional } from '../../options/option-table.ts';
import { optionError } from '../../node/options/option-values.ts';
import { redactValue } from '../../system/secrets/secrets.ts';

/** The credentials for a server. */
export interface Login {
  readonly user: string;
  readonly password: string;
}

/** Parses one server URL or an array of URLs. The error message shows `example` as a sample of a valid URL. */
export function parseUrls(input: unknown, example: string): readonly URL[] {
  const urls = (Array.isArray(input) ? input : [input]).map((text: unknown) => {
    const url = typeof text === 'string' ? URL.parse(text) : null;
    if (url !== null && /^https?:$/.test(url.protocol)) return url;
    throw optionError('url', redactValue(text), `Give URLs such as '${example}'.`);
  });
  if (urls.length > 0) return urls;
  throw optionError('url', input, 'Give at least one URL.');
}

export const parseOptionalText = optional(matching(/./s, 'Give a non-empty string.'));

export function parseLogin(user: unknown, password: unknown): Login | undefined {
  const name = parseOptionalText('user', user);
  if (name === undefined && password === undefined) return undefined;
  if (name === undefined) throw optionError('user', user, 'Give user and password together.');
  if (typeof password === 'string' && password !== '') return { user: name, password };
  throw optionError('password', '(hidden)', 'Give user and password together.');
}

/** Trims the token, because a token from a file often ends with a line break. */
export function parseToken(value: unknown): string | undefined {
  const token = typeof value === 'string' ? value.trim() : value;
  if (token === undefined) return undefined;
  if (token === '') throw optionError('token', token, 'Its file or variable may be empty.');
  if (typeof token === 'string' && /^[\x21-\x7e]+$/.test(token)) return token;
  throw optionError('token', '(hidden)', 'Give the SecretID of an ACL token.');
}
