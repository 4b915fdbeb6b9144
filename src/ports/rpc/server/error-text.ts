/** The message of anything that a backend throws. */

import { errorMessage } from '../../../model/error-message.ts';

export function errorText(error: unknown): string {
  const text = errorMessage(error);
  // An empty string would mean success.
  return text === '' ? 'failed for an unknown reason' : text;
}
