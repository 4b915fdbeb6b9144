/** Reads the arguments of the RPC client in the forms that a node takes too. */

import { optionError } from '../../../options/option-error.ts';
import { isBytes, isMap } from '../../../utils/realms.ts';

/** A string is sent as UTF-8. */
export function payloadOf(payload: unknown): Uint8Array | null {
  if (payload === undefined || payload === null) return null;
  if (typeof payload === 'string') return Buffer.from(payload);
  if (isBytes(payload)) return payload;
  if ('length' in Object(payload)) return Uint8Array.from(payload as ArrayLike<number>);
  throw optionError('payload', payload, 'Give bytes or a string, such as JSON.stringify(value).');
}

export function tagsOf(tags: Readonly<Record<string, string>>): Map<string, string> {
  if (typeof tags === 'string')
    throw optionError('tags', tags, "Give tags such as { role: 'web' }.");
  const entries = isMap(tags) ? [...tags] : Object.entries(tags);
  for (const [name, value] of entries) {
    if (!('length' in Object(value)))
      throw optionError(`tags.${String(name)}`, value, 'Give a string.');
  }
  return new Map(entries as [string, string][]);
}

/** A single string would be read as a list of its characters. */
export function listOf(texts: readonly string[] | string): readonly string[] {
  return typeof texts === 'string' ? [texts].filter(Boolean) : texts;
}

export function base64KeyOf(key: string): string {
  const given: unknown = key;
  return isBytes(given) ? Buffer.from(given).toString('base64') : key;
}
