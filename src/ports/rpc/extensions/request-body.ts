/** Reads the request bodies of our own commands, which are JSON values of any kind. */

import { FolkmootError } from '../../../model/error.ts';

export type BodyFields = Readonly<Record<string, unknown>>;

/** @throws FolkmootError `ERR_OPTION` */
export function fieldsOf(body: unknown): BodyFields {
  if (isFields(body)) return body;
  throw bodyError('Send an object of values by name.', body);
}

/** @throws FolkmootError `ERR_OPTION` */
export function textOf(body: BodyFields, name: string): string {
  const value = body[name];
  if (typeof value === 'string' && value !== '') return value;
  throw bodyError(`${name} is missing: give a text.`, value);
}

export function bodyError(text: string, value: unknown): FolkmootError {
  return new FolkmootError('ERR_OPTION', text, { value });
}

export function isFields(value: unknown): value is BodyFields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
