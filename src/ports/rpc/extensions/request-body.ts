/** Reads the JSON request bodies of Folkmoot's own commands. */

import { FolkmootError } from '../../../model/error.ts';
import { isObject } from '../../../utils/is-object.ts';

export type BodyFields = Readonly<Record<string, unknown>>;

/** @throws FolkmootError `ERR_OPTION` */
export function fieldsOf(body: unknown): BodyFields {
  if (isObject(body)) return body;
  throw bodyError('The request body must be a JSON object.', body);
}

/** @throws FolkmootError `ERR_OPTION` */
export function textOf(body: BodyFields, name: string): string {
  const value = body[name];
  if (typeof value === 'string' && value !== '') return value;
  throw bodyError(`${name} is missing: give a string.`, value);
}

export function bodyError(text: string, value: unknown): FolkmootError {
  return new FolkmootError('ERR_OPTION', text, { value });
}
