/** Validates the names, strings and numbers in the options of services. */

import { FolkmootError } from '../../model/error.ts';
import { isObject } from '../../utils/is-object.ts';
import { optionError } from '../../options/option-error.ts';
import { optionName } from '../../options/option-name.ts';
import type { OptionNaming } from '../../options/option-name.ts';
import { checked } from '../../options/option-table.ts';
import type { Parse } from '../../options/option-table.ts';
import { isServiceName, serviceNameLengthMax } from '../../model/services/service.ts';
import { redactValue } from '../../system/secrets/secrets.ts';

/** Maximum size of a zone's name, in bytes. The name must fit into a DNS label. */
export const zoneBytesMax = 63;
/** Maximum value of the options `minHealthy` and `min`. */
export const instancesMax = 1_000_000;

/** Throws `ERR_SERVICE_LIMIT` if `value` exceeds one of `limits`. */
export function assertWithin<Limit extends string>(
  limits: Readonly<Record<NoInfer<Limit>, number>> & OptionNaming,
  limit: Limit,
  value: number,
  remedy: string,
): void {
  const max: number = limits[limit];
  if (value <= max) return;
  const message = `The limit ${optionName(limit, limits)} is ${max}, and this would be ${value}. ${remedy}`;
  throw new FolkmootError('ERR_SERVICE_LIMIT', message, { limit, value, max });
}

/**
 * Validates the name of a service.
 *
 * @throws FolkmootError `ERR_OPTION`.
 */
export function parseServiceName(name: unknown): string {
  if (typeof name === 'string' && isServiceName(name)) return name;
  throw optionError(
    'service',
    name,
    `Give a name of 1 to ${serviceNameLengthMax} characters, without control characters.`,
  );
}

/** Whether a value is a well-formed string. A string with an unpaired surrogate would not survive UTF-8 encoding. */
export function isText(value: unknown): value is string {
  return typeof value === 'string' && !/\p{Surrogate}/u.test(value);
}

export const parseString = checked<string>(isText, 'Give a string.');

export function nonEmptyText(remedy: string): Parse<string> {
  return checked((value) => isText(value) && value !== '', remedy);
}

/** @throws FolkmootError `ERR_OPTION`. */
export function parseText(
  option: string,
  value: unknown,
  rule: { readonly bytesMin: number; readonly bytesMax: number },
): string {
  const { bytesMin, bytesMax } = rule;
  if (isText(value)) {
    const bytes = Buffer.byteLength(value);
    if (bytes >= bytesMin && bytes <= bytesMax) return value;
  }
  throw optionError(option, value, `Give a text of ${bytesMin} to ${bytesMax} bytes of UTF-8.`);
}

/**
 * Copies an object whose keys and values must all be strings.
 *
 * @throws FolkmootError `ERR_OPTION`.
 */
export function parseTexts(option: string, value: unknown): Readonly<Record<string, string>> {
  if (!isObject(value)) {
    const remedy = "Give an object of strings, such as { role: 'leader' }.";
    throw optionError(
      option,
      typeof value === 'string' ? '(a string)' : redactValue(value),
      remedy,
    );
  }
  const entries = Object.entries(value);
  for (const [key, text] of entries) {
    if (isText(key) && isText(text)) continue;
    // Put only the value's type into the error, because the value may be a secret.
    throw optionError(`${option}.${key}`, `a ${typeof text}`, 'Names and values must be strings.');
  }
  return Object.fromEntries(entries) as Record<string, string>; // The loop has checked all values.
}
