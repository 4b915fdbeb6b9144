/** Reads the message and the code of a thrown value, which need not be an `Error`. */

import { isError } from './realms.ts';

export function errorMessage(error: unknown): string {
  return isError(error) ? error.message : String(error);
}

/** The `code` of a system error, such as `ENOENT`. */
export function errorCode(error: unknown): string | undefined {
  return isError(error) && 'code' in error ? String(error.code) : undefined;
}
