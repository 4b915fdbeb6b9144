/** Puts Serf's wording in front of Folkmoot's error messages, because existing scripts search for that wording. */

import { FolkmootError } from '../../model/error.ts';
import { base64Fault } from './base64-fault.ts';

/** Runs `action`. If `action` throws a `FolkmootError`, adds Serf's wording (from `words`) before the message. */
export async function inSerfsWords<T>(
  action: () => Promise<T>,
  words: (refusal: FolkmootError) => string | undefined,
): Promise<T> {
  try {
    return await action();
  } catch (error) {
    if (!FolkmootError.is(error)) throw error;
    const text = words(error);
    if (text === undefined) throw error;
    const { code, message, details } = error;
    throw new FolkmootError(code, `${text}: ${message}`, details, { cause: error });
  }
}

/** Serf's message for a user event that is too large. `plainBytes` is the size of the event's name and payload. */
export function eventWords(plainBytes: number): (refusal: FolkmootError) => string | undefined {
  return ({ code, details }) => {
    const { bytesMax } = details;
    if (code !== 'ERR_EVENT_SIZE' || typeof bytesMax !== 'number') return undefined;
    return plainBytes > bytesMax
      ? `user event exceeds configured limit of ${bytesMax} bytes before encoding`
      : `encoded user event exceeds configured limit of ${bytesMax} bytes after encoding`;
  };
}

/** Serf's error messages for oversized tags, queries and responses, keyed by Folkmoot's error code. */
const tooLarge: Partial<Readonly<Record<FolkmootError['code'], string>>> = {
  ERR_TAGS_SIZE: 'Encoded length of tags exceeds limit of',
  ERR_QUERY_SIZE: 'query exceeds limit of',
  // Serf's message says `key query` even for other kinds of queries.
  ERR_RESPONSE_SIZE: 'failed to respond to key query: response exceeds limit of',
};

/** Serf's message for tags, queries and responses that are too large. */
export function sizeWords({ code, details }: FolkmootError): string | undefined {
  const words = tooLarge[code];
  return words === undefined ? undefined : `${words} ${String(details['bytesMax'])} bytes`;
}

/** Refuses an encryption key that is not valid base64. @throws FolkmootError `ERR_OPTION` */
export function assertBase64(key: string): void {
  const fault = base64Fault(key);
  if (fault === undefined) return;
  const text = `illegal base64 data at input byte ${fault}: give the base64 text of 16, 24 or 32 bytes`;
  throw new FolkmootError('ERR_OPTION', text, { option: 'key' });
}

/** Serf's error message for a keyring operation that failed on some members. Empty if all members succeeded. */
export function keyError(report: {
  readonly nodes: number;
  readonly responses: number;
  readonly errors: number;
}): string {
  const { nodes, responses, errors } = report;
  if (errors > 0) return `${errors}/${nodes} nodes reported failure`;
  return responses === nodes ? '' : `${responses}/${nodes} nodes reported success`;
}
