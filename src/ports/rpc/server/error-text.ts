/** Turns any value that a backend throws into an error message. */

import { errorMessage } from '../../../utils/error-message.ts';

export function errorText(error: unknown): string {
  const text = errorMessage(error);
  // Never return an empty string, because in the RPC protocol an empty error means success.
  return text === '' ? 'failed for an unknown reason' : text;
}
